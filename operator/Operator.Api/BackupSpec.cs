using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel(
    "!has(self.incrementalIntervalSeconds) || (has(self.recoveryPointSeconds) ? self.recoveryPointSeconds : 300) >="
        + " 2 * self.incrementalIntervalSeconds",
    "backup.recoveryPointSeconds must be at least twice incrementalIntervalSeconds; otherwise any delayed incremental"
        + " backup would violate the recovery point objective"
)]
[Cel(
    "!has(self.incrementalIntervalSeconds) || !has(self.fullIntervalSeconds) || self.fullIntervalSeconds >"
        + " self.incrementalIntervalSeconds",
    "backup.fullIntervalSeconds must be greater than incrementalIntervalSeconds"
)]
[Cel(
    "has(self.encryptionKeySecretRef) || (has(self.unencrypted) && self.unencrypted)",
    "backups require encryptionKeySecretRef; to store them without encryption, set unencrypted: true"
)]
public sealed record BackupSpec
{
    public const int DefaultRecoveryPointSeconds = 300;

    [Doc(
        "The location where backups are stored. Use a separate prefix for each cluster. By default, a new cluster"
            + " does not start if the location already has backups; see spec.bootstrap.existingBackups."
    )]
    public required BackupTargetSpec Target { get; init; }

    [Doc(
        "A second location, which gets its own backups with the same encryption key and retention. An outage of one"
            + " location does not affect the other. The locations must not contain each other. Not supported by images"
            + " of version 0.1.0."
    )]
    public BackupTargetSpec? Second { get; init; }

    [JsonIgnore]
    public IEnumerable<BackupTargetSpec> Targets => Second is null ? [Target] : [Target, Second];

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the backup encryption key: 32 bytes, either raw or encoded as"
            + " hexadecimal or base64. Backups cannot be restored without this key, so keep a copy outside the cluster."
            + " If an RSA public key (PEM) follows the 32 bytes, restoring requires the private key, and an attacker"
            + " who compromises a member's pod cannot read older backups. Required unless unencrypted is true."
    )]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    [Doc(
        "Allows backups to be stored unencrypted if encryptionKeySecretRef is not set. Anyone with read access to the"
            + " backup target can then read the data, and anyone with write access can tamper with it. The agents"
            + " write no unencrypted backups to a target that is encrypted."
    )]
    public bool Unencrypted { get; init; }

    [Doc(
        "Interval between full backups, in seconds. On-demand and scheduled backups also reset the interval. To take"
            + " full backups only from a nightly StoreBackupSchedule, set it to 90000 (25 hours). Default: 21600 (6"
            + " hours)."
    )]
    [Range(1, Limits.MaxSeconds)]
    public int? FullIntervalSeconds { get; init; }

    [Doc(
        "Interval between incremental backups, in seconds. It determines how far backups can lag behind writes."
            + " Default: 2."
    )]
    [Range(1, Limits.MaxSeconds)]
    public int? IncrementalIntervalSeconds { get; init; }

    [Doc(
        "The recovery point objective (RPO), in seconds. If the latest verified recovery point is older than this,"
            + " BackupReady becomes False and the chart's StoreBackupTooOld alert fires (see"
            + " storeoperator_backup_last_recoverable_timestamp_seconds). The minimum is 60, because changes that do"
            + " not create a revision are backed up only every 30 seconds."
    )]
    [Default(DefaultRecoveryPointSeconds)]
    [Range(60, Limits.MaxSeconds)]
    public int RecoveryPointSeconds { get; init; } = DefaultRecoveryPointSeconds;

    [Doc(
        "The backup retention policy. A backup is kept while any field retains it, and omitted fields use their"
            + " defaults. Setting pitrDays to 30 corresponds to retentionPolicy 30d in CloudNativePG; to keep no older"
            + " backups, also set 'hourly', 'daily' and 'weekly' to 0."
    )]
    public BackupRetentionSpec? Retention { get; init; }

    [Doc("Settings for restore verification, which periodically test-restores the latest backup.")]
    public BackupVerificationSpec? Verification { get; init; }

    [Doc(
        "Resources of each member's backup agent. Defaults apply to CPU or memory only if neither its"
            + " request nor its limit is set. By default, the agent gets a tenth of the store container's CPU request"
            + " and a quarter of its CPU limit. The agent requests 64Mi of memory and has the same memory limit as the"
            + " store container. If the store container has no memory limit, the agent is limited to the store"
            + " container's memory request or 512Mi, whichever is greater. With an ephemeral-storage limit, the agent"
            + " runs in its own pod."
    )]
    [MemberMemory]
    public ResourcesSpec? Resources { get; init; }

    [Doc(
        "Maximum disk space on the node that the agent uses, such as 20Gi. A restore verification needs up to three"
            + " times the size of the store for each location. Backups need none, except with images of version 0.1.0."
            + " An operation fails with an error if it needs more, or more than half of the agent's ephemeral-storage"
            + " limit. Default: eight times server.quota."
    )]
    [Size("1Mi", "20Gi")]
    public Quantity? ScratchSize { get; init; }
}

public sealed record BackupRetentionSpec
{
    public const int DefaultPitrDays = 6;

    [Doc(
        "The window for point-in-time recovery (PITR), in days before the latest backup. It is independent of the"
            + " number of full backups. Default: 6."
    )]
    [Range(0, 100000)]
    public int? PitrDays { get; init; }

    [Doc(
        "Number of hourly backups to keep. The last full backup of each hour is kept, and hours without a full backup"
            + " are not counted. Point-in-time recovery is possible back to the earliest of these hours. With a full"
            + " backup every 6 hours, a value of 24 covers 6 days. Default: 24."
    )]
    [Range(0, 100000)]
    public int? Hourly { get; init; }

    [Doc(
        "Number of daily backups to keep. The last full backup of each day is kept. Each of these backups is a single"
            + " recovery point. Default: 7."
    )]
    [Range(0, 100000)]
    public int? Daily { get; init; }

    [Doc("Number of weekly backups to keep. The last full backup of each week is kept. Default: 5.")]
    [Range(0, 100000)]
    public int? Weekly { get; init; }

    [Doc("Minimum number of full backups to keep, regardless of their age. Default: 2.")]
    [Range(1, 100000)]
    public int? Minimum { get; init; }
}

public sealed record BackupVerificationSpec
{
    public const string Automatic = "Automatic",
        None = "None";

    [Doc(
        "If set to Automatic, the agent periodically restores the latest backup into a scratch directory, opens it, and"
            + " compares it with the member's data. None disables restore verification."
    )]
    [Default(Automatic)]
    [OneOf(Automatic, None)]
    public string Mode { get; init; } = Automatic;

    [Doc("Interval between restore verifications, in seconds. Default: 604800 (one week).")]
    [Range(1, Limits.MaxSeconds)]
    public int? IntervalSeconds { get; init; }
}

/// <summary>
/// Selects the backup encryption key in a Secret. This type differs from <see cref="SecretKeyReference"/> only in the
/// default name of the Secret key. A separate type is needed because the schema declares defaults per type.
/// </summary>
public sealed record BackupKeyReference
{
    [Doc("Name of a Secret in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key in the Secret that contains the encryption key.")]
    [Default("key")]
    [Pattern(Patterns.DataKey, "key", MaxLength = 253)]
    public string Key { get; init; } = "key";
}
