using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Verification;

namespace Store.Agent.Monitoring;

/// <param name="Failure">One of <see cref="BackupFailure"/>.</param>
public sealed record FailedAttempt(DateTimeOffset At, string Failure, string Message);

/// <summary>A backup as the status reports it.</summary>
public sealed record BackupSummary(string Id, long Revision, DateTimeOffset Time, long Bytes, long StoredBytes)
{
    public static BackupSummary Of(Manifest manifest) =>
        new(manifest.Id, manifest.To, manifest.Time, manifest.PlainBytes, manifest.StoredBytes);
}

/// <summary>The response of `/status`. It is recomputed from the catalog on every iteration of the backup
/// loop.</summary>
public sealed record AgentStatus
{
    public string Location { get; init; } = "";

    /// <summary>The ID of the public key that backups are encrypted for, if any.</summary>
    public string? PublicKey { get; init; }
    public string ClusterId { get; init; } = "";

    /// <summary>The directory of this cluster's backups at the location.</summary>
    public string Folder { get; init; } = "";

    /// <summary>Whether this agent is the one that takes the backups.</summary>
    public bool Turn { get; init; }

    /// <summary>Every point in time from here on can be restored.</summary>
    public DateTimeOffset? RecoverableFrom { get; init; }

    /// <summary>Up to <see cref="AgentState.OlderMax"/> earlier windows, oldest first.</summary>
    public IReadOnlyList<RecoveryWindow> Older { get; init; } = [];

    /// <summary>Every write acknowledged before this time can be restored.</summary>
    public DateTimeOffset? RecoverableTo { get; init; }
    public long RecoverableRevision { get; init; }
    public int Fulls { get; init; }
    public int Deltas { get; init; }
    public BackupSummary? LastFull { get; init; }
    public BackupSummary? LastDelta { get; init; }

    /// <summary>See <see cref="CatalogContent.UnusableSummary"/>.</summary>
    public IReadOnlyList<string> Unusable { get; init; } = [];

    /// <summary>A later success does not clear it.</summary>
    public FailedAttempt? LastFailure { get; init; }
    public VerificationResult? LastDrill { get; init; }

    /// <summary>Empty unless a clock was wrong.</summary>
    public IReadOnlyList<AmbiguousPeriod> Ambiguous { get; init; } = [];
}
