using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Verification;

namespace Store.Backup.Monitoring;

/// <summary>A failed backup attempt.</summary>
/// <param name="Failure">The name of a <see cref="BackupFailure"/> value.</param>
public sealed record FailedAttempt(DateTimeOffset At, string Failure, string Message);

/// <summary>The summary of a backup in the agent's status.</summary>
public sealed record BackupSummary(string Id, long Revision, DateTimeOffset Time, long Bytes, long StoredBytes)
{
    public static BackupSummary Of(Manifest manifest) =>
        new(manifest.Id, manifest.To, manifest.Time, manifest.PlainBytes, manifest.StoredBytes);
}

/// <summary>A full backup that is kept until the hold with this name is released.</summary>
public sealed record BackupHold(string Name, BackupSummary Backup);

/// <summary>The response of `/status`. It is recomputed from the catalog on every iteration of the backup
/// loop.</summary>
public sealed record AgentStatus
{
    public string Location { get; init; } = "";

    /// <summary>The ID of the public key that backups are encrypted with, if any.</summary>
    public string? PublicKey { get; init; }

    /// <summary>The ID of the encryption key that the agent has loaded, if any.</summary>
    public string? KeyId { get; init; }
    public string ClusterId { get; init; } = "";

    /// <summary>The directory of this cluster's backups at the location.</summary>
    public string Directory { get; init; } = "";

    /// <summary>The value of --backup-set that selects the member's backups, once it is known.</summary>
    public string? BackupSet { get; init; }

    /// <summary>The backup sets of the cluster's clones in the same directory.</summary>
    public IReadOnlyList<string> Clones { get; init; } = [];

    /// <summary>Whether this agent is the active agent that takes the backups.</summary>
    public bool Active { get; init; }

    /// <summary>The start of the recovery window. Any point in time since then can be restored.</summary>
    public DateTimeOffset? RecoverableFrom { get; init; }

    /// <summary>Up to <see cref="AgentState.MaxOlderWindows"/> earlier recovery windows, oldest first.</summary>
    public IReadOnlyList<RecoveryWindow> Older { get; init; } = [];

    /// <summary>The latest holes between the recovery windows, oldest first.</summary>
    public IReadOnlyList<RecoveryHole> Holes { get; init; } = [];

    /// <summary>The latest recovery point. Every write acknowledged before this time can be restored.</summary>
    public DateTimeOffset? RecoverableTo { get; init; }
    public long RecoverableRevision { get; init; }
    public int FullBackups { get; init; }
    public int IncrementalBackups { get; init; }
    public BackupSummary? LastFull { get; init; }
    public BackupSummary? LastIncremental { get; init; }

    public IReadOnlyList<BackupHold> Holds { get; init; } = [];

    /// <summary>See <see cref="CatalogContent.UnusableSummary"/>.</summary>
    public IReadOnlyList<string> Unusable { get; init; } = [];

    /// <summary>
    /// The most recent failure. It is unresolved if it follows <see cref="RecoverableTo"/>. A later success clears it
    /// only if it would otherwise look unresolved, because the member is a standby that has lost its source.
    /// </summary>
    public FailedAttempt? LastFailure { get; init; }
    public VerificationResult? LastVerification { get; init; }

    /// <summary>
    /// The periods in which a time does not identify a single revision. The list is empty unless a clock was wrong.
    /// </summary>
    public IReadOnlyList<AmbiguousPeriod> Ambiguous { get; init; } = [];

    /// <summary>The status of the second location, if the agent has one.</summary>
    public AgentStatus? Second { get; init; }
}
