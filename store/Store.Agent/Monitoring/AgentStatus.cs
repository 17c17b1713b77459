namespace Store.Agent;

/// <param name="Failure">One of <see cref="BackupFailure"/>.</param>
public sealed record FailedAttempt(DateTimeOffset At, string Failure, string Message);

/// <summary>What one backup was, for reports.</summary>
public sealed record BackupSummary(string Id, long Revision, DateTimeOffset Time, long Bytes, long StoredBytes)
{
    public static BackupSummary Of(Manifest manifest) =>
        new(manifest.Id, manifest.To, manifest.Time, manifest.PlainBytes, manifest.StoredBytes);
}

/// <summary>What the agent knows of the backups, as `/status` tells it. Computed from the catalog at every look,
/// never latched.</summary>
/// <param name="PublicKey">Whose private key alone reads what is written; null where one key does both, or there is
/// none.</param>
/// <param name="Folder">Of this cluster's backups, at the location.</param>
/// <param name="RecoverableFrom">Every moment from here on can be restored.</param>
/// <param name="Older">What can be restored of before, oldest first; the newest <see cref="AgentState.OlderMax"/> of
/// them.</param>
/// <param name="RecoverableTo">Everything that was acknowledged before can be restored; null while nothing can.</param>
/// <param name="Unusable">See <see cref="CatalogContent.UnusableSummary"/>.</param>
/// <param name="LastFailure">Of this agent, with its time; a success since then does not remove it.</param>
public sealed record AgentStatus(
    string Location,
    string? PublicKey,
    string ClusterId,
    string Folder,
    bool Turn,
    DateTimeOffset? RecoverableFrom,
    IReadOnlyList<RecoveryWindow> Older,
    DateTimeOffset? RecoverableTo,
    long RecoverableRevision,
    int Fulls,
    int Deltas,
    BackupSummary? LastFull,
    BackupSummary? LastDelta,
    IReadOnlyList<string> Unusable,
    FailedAttempt? LastFailure,
    VerificationResult? LastDrill
)
{
    /// <summary>Empty unless a clock was wrong.</summary>
    public IReadOnlyList<AmbiguousPeriod> Ambiguous { get; init; } = [];
}
