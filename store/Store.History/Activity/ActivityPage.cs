using Google.Protobuf;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>The changes of one group, newest first.</summary>
sealed class PendingGroup(long lastTimeMs)
{
    public List<FoundChange> Changes { get; } = [];

    public long LastTimeMs { get; } = lastTimeMs;

    public long FirstTimeMs { get; set; } = lastTimeMs;

    public bool IsTruncated { get; set; }
}

/// <summary>Divides changes into groups, newest first, and decides where the page ends.</summary>
/// <remarks>
/// A page ends between two revisions, so the next page needs no state other than a revision. A group of writes may
/// continue on the next page. A deletion is kept whole if possible, because its start is the point to restore.
/// </remarks>
sealed class ActivityPage(int limit)
{
    /// <summary>The pause that ends a group, and the duration after which a continuous one is divided.</summary>
    const long GapMs = 15_000,
        MaxDurationMs = 10 * 60_000;

    /// <summary>The factor by which a page may exceed its limit to complete deletions.</summary>
    const int MaxExtension = 5;

    readonly Dictionary<(GroupType, ByteString, bool, string, long), PendingGroup> latest = [];

    /// <summary>The page cannot end until it has passed this revision and this time.</summary>
    (long Revision, long TimeMs) incomplete = (long.MaxValue, long.MaxValue);

    public List<PendingGroup> Groups { get; } = [];

    /// <summary>The revision at which the next page starts, or 0 if no changes remain.</summary>
    public long NextRevision { get; private set; }

    /// <summary>Fills the page.</summary>
    /// <param name="changes">The changes, oldest first.</param>
    /// <param name="times">The time of each change, in Unix milliseconds.</param>
    /// <param name="overflow">The latest revision whose changes are not all included, or 0.</param>
    public ActivityPage Fill(List<FoundChange> changes, long[] times, long overflow)
    {
        // An incomplete revision is left to the next page, unless it is the only one.
        var isOneRevision = changes is [.., var last] && last.Revision == overflow;
        NextRevision = isOneRevision ? overflow - 1 : overflow;
        for (var i = changes.Count - 1; i >= 0; i--)
        {
            var revision = changes[i].Revision;
            var timeMs = times[i];
            if (revision <= NextRevision)
                break;
            if (i < changes.Count - 1 && revision < changes[i + 1].Revision && CanEndBefore(revision, timeMs))
            {
                NextRevision = revision;
                break;
            }
            Add(changes[i], timeMs);
        }
        foreach (var group in Groups)
            group.IsTruncated = isOneRevision || group.Changes[0].Deletion?.First <= NextRevision;
        return this;
    }

    bool CanEndBefore(long revision, long timeMs) =>
        Groups.Count >= limit * MaxExtension
        || (Groups.Count >= limit && revision < incomplete.Revision && timeMs < incomplete.TimeMs);

    void Add(FoundChange change, long timeMs)
    {
        var key = change.Key;
        var deletion = change.Deletion;
        var id = (
            change.Type,
            key.Directory.Prefix,
            key.Directory.Resource is null,
            key.Namespace,
            deletion?.First ?? 0
        );
        if (!latest.TryGetValue(id, out var group) || (deletion is null && !Continues(group, timeMs)))
            Groups.Add(group = latest[id] = new(timeMs));
        group.Changes.Add(change);
        group.FirstTimeMs = timeMs;
        if (deletion is not null)
            incomplete.Revision = Math.Min(incomplete.Revision, deletion.First);
        else if (change.Type == GroupType.Deletions)
            incomplete.TimeMs = timeMs - GapMs;
    }

    static bool Continues(PendingGroup group, long timeMs) =>
        group.FirstTimeMs - timeMs <= GapMs && group.LastTimeMs - timeMs <= MaxDurationMs;
}
