namespace Store.Backup.Targets;

/// <summary>Derives the past states of one object from its versions, which may be added in any order.</summary>
/// <remarks>
/// The state at a time is the result of everything that happened strictly before it. Amazon S3 cuts times off at whole
/// seconds, so a version with the very same time may be up to a second younger. Among versions with equal times, the
/// one that was added first is the newest, as in a listing of S3.
/// </remarks>
/// <param name="time">The time for <see cref="Current"/>.</param>
sealed class VersionHistory(DateTimeOffset time)
{
    ObjectVersion? newestBefore;
    ObjectVersion? original;

    /// <summary>The time of the first version or delete marker after <see cref="original"/>.</summary>
    DateTimeOffset? replaced;

    /// <summary>The version that was current at the time, or <c>null</c> if the object did not exist.</summary>
    public ObjectVersion? Current =>
        newestBefore is { IsDeleteMarker: false } version && !(version.Ended < time) ? version : null;

    /// <summary>
    /// When the oldest version was written and when it was deleted or overwritten, or <c>null</c> if it is still
    /// current. The end is <see cref="DateTimeOffset.MaxValue"/> if the server does not record it.
    /// </summary>
    public (DateTimeOffset From, DateTimeOffset Until)? Hidden =>
        original is { IsLatest: false, IsDeleteMarker: false }
            ? (original.Created, original.Ended ?? replaced ?? DateTimeOffset.MaxValue)
            : null;

    public void Add(ObjectVersion version)
    {
        if (version.Created < time && (newestBefore is null || IsNewer(version, newestBefore)))
            newestBefore = version;
        if (original is null)
        {
            original = version;
        }
        else if (!IsNewer(version, original))
        {
            replaced = original.Created;
            original = version;
        }
        else if (replaced is null || version.Created < replaced)
        {
            replaced = version.Created;
        }
    }

    static bool IsNewer(ObjectVersion version, ObjectVersion addedEarlier) =>
        version.Created > addedEarlier.Created || (version.Created == addedEarlier.Created && version.IsLatest);
}
