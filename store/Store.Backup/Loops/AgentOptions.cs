using Store.Backup.Catalog;
using Store.Backup.Planning;
using Store.Backup.Scratch;
using Store.Backup.Targets;
using Store.Client;

namespace Store.Backup.Loops;

/// <summary>The configuration of <c>store agent</c>.</summary>
public sealed record AgentOptions
{
    public required MemberOptions Member { get; init; }

    public required LocationOptions Location { get; init; }

    /// <summary>A location that gets an independent chain of backups with the same settings.</summary>
    public LocationOptions? SecondLocation { get; init; }

    /// <inheritdoc cref="Format.Manifest.ClusterName"/>
    public string? ClusterName { get; init; }

    public string? EncryptionKeyFile { get; init; }

    /// <summary>Whether an agent without a key may write the first backup of a location.</summary>
    public bool AllowsUnencrypted { get; init; }

    /// <summary>
    /// The directory for restore verification and history queries. Files left by a crash are removed at startup.
    /// </summary>
    public required string ScratchDirectory { get; init; }

    /// <summary>
    /// The scratch space limit in bytes, or <c>null</c> for no limit other than the size of the disk.
    /// </summary>
    public long? MaxScratchBytes { get; init; }

    /// <summary>The additional limits for scratch space in a pod, or <c>null</c> elsewhere.</summary>
    public EvictionLimits? Eviction { get; init; }

    public BackupSchedule Schedule { get; init; } = BackupSchedule.Default;

    public RetentionPolicy Retention { get; init; } = RetentionPolicy.Default;

    /// <summary>The interval between restore verifications, or zero to disable them.</summary>
    public TimeSpan VerificationInterval { get; init; } = TimeSpan.FromDays(7);

    /// <summary>
    /// The rate limit in bytes per second for a full backup or a merge, or 0 for no limit.
    /// </summary>
    public long FullRateLimit { get; init; }

    /// <summary>
    /// The minimum age at which an orphaned object is removed. It must exceed the duration of any backup.
    /// </summary>
    public TimeSpan GarbageGracePeriod { get; init; } = TimeSpan.FromHours(6);

    /// <summary>The URL on which metrics and health checks are served.</summary>
    public required Uri ListenUrl { get; init; }

    /// <summary>
    /// The URL on which control requests are served over mTLS. If the value is <c>null</c>, the agent accepts plaintext
    /// control requests instead, but only if it also connects to its member in plaintext.
    /// </summary>
    public Uri? ControlUrl { get; init; }

    /// <summary>
    /// The shared secret that authenticates plaintext requests if the agent has no password, or <c>null</c> if no
    /// secret is required.
    /// </summary>
    public string? RequestToken { get; init; }
}
