using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

[Cel(
    "!has(self.deltaIntervalSeconds) || (has(self.recoveryPointSeconds) ? self.recoveryPointSeconds : 300) >="
        + " 2 * self.deltaIntervalSeconds",
    "backup.recoveryPointSeconds must be at least twice deltaIntervalSeconds, or each late delta would break it"
)]
[Cel(
    "!has(self.deltaIntervalSeconds) || !has(self.fullIntervalSeconds) || self.fullIntervalSeconds >"
        + " self.deltaIntervalSeconds",
    "backup.fullIntervalSeconds must be more than deltaIntervalSeconds"
)]
[Cel(
    "has(self.encryptionKeySecretRef) || (has(self.unencrypted) && self.unencrypted)",
    "backups need encryptionKeySecretRef; to store them without encryption, set unencrypted: true"
)]
public sealed record BackupSpec
{
    public const int DefaultRecoveryPointSeconds = 300;

    [Doc("Where backups are kept. Clusters may share one: each has a folder of its own there.")]
    public required BackupTargetSpec Target { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc(
        "The Secret, in the same namespace, with the key that backups are encrypted with: 32 bytes, or these"
            + " in hexadecimal or base64. Without that key nothing can be restored, so keep it elsewhere, too. With"
            + " an RSA public key (PEM) behind them only who has the private key can restore, and whoever takes over"
            + " a member's pod cannot read older backups. Without a Secret unencrypted has to be true."
    )]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    [Doc(
        "Keep backups in clear where encryptionKeySecretRef is absent: whoever reads the location reads the"
            + " data, and whoever writes there can forge it."
    )]
    public bool Unencrypted { get; init; }

    [Doc(
        "From one full backup to the next, whoever had it taken; 21600 (6 hours) when absent. With a"
            + " StoreBackupSchedule for each night, 90000 leaves full backups to that."
    )]
    [Range(1, Limits.MaxSeconds)]
    public int? FullIntervalSeconds { get; init; }

    [Doc("How far backups may lag behind the writes between full ones; 2 when absent.")]
    [Range(1, Limits.MaxSeconds)]
    public int? DeltaIntervalSeconds { get; init; }

    [Doc(
        "How old the newest verified recoverable moment may be. BackupReady is False beyond it. At least 60,"
            + " as what changes without a write is stored every 30 s. The chart's alert StoreBackupTooOld tells of it"
            + " (storeoperator_backup_last_recoverable_timestamp_seconds)."
    )]
    [Default(DefaultRecoveryPointSeconds)]
    [Range(60, Limits.MaxSeconds)]
    public int RecoveryPointSeconds { get; init; } = DefaultRecoveryPointSeconds;

    [Doc(
        "What is kept. everyMomentDays: 30 is CloudNativePG's retentionPolicy 30d; with hourly, daily and weekly: 0"
            + " beside it nothing older is kept. What is absent keeps the agent's own default."
    )]
    public BackupRetentionSpec? Retention { get; init; }

    [Doc("Restoring the newest backup for practice.")]
    public BackupDrillSpec? Drill { get; init; }

    [Doc(
        "CPU and memory of the agent in each member's pod. Defaults apply to a resource that has neither a request"
            + " nor a limit: a tenth of the member's CPU request, a quarter of its CPU limit, a request of 64Mi, and"
            + " its memory limit (without one, its memory request or 512Mi, whichever is more)."
    )]
    public ResourcesSpec? Resources { get; init; }

    [Doc(
        "Most that the agent takes of the node's disk for unfinished backups and drills, such as 20Gi; eight"
            + " times server.quota when absent. They need up to four times the size of the store. A backup that"
            + " needs more fails, and says so."
    )]
    [Size("1Mi", "20Gi")]
    public Quantity? ScratchSize { get; init; }
}

public sealed record BackupRetentionSpec
{
    [Doc(
        "Any moment of so many days before the newest backup can be restored, however many full backups there"
            + " are; 6 when absent, and 0 when only hourly is given."
    )]
    [Range(0, 100000)]
    public int? EveryMomentDays { get; init; }

    [Doc(
        "Of so many hours that have one the newest full backup, and any moment since the first of these hours;"
            + " 24 when absent. With a full backup every 6 hours these are 6 days, and more full backups make it"
            + " fewer: say everyMomentDays."
    )]
    [Range(0, 100000)]
    public int? Hourly { get; init; }

    [Doc("Of so many days the newest full backup, which is a single moment; 7 when absent.")]
    [Range(0, 100000)]
    public int? Daily { get; init; }

    [Doc("Of so many weeks the newest full backup; 5 when absent.")]
    [Range(0, 100000)]
    public int? Weekly { get; init; }

    [Doc("So many full backups are kept however old they are; 2 when absent.")]
    [Range(1, 100000)]
    public int? Minimum { get; init; }
}

public sealed record BackupDrillSpec
{
    public const string Automatic = "Automatic",
        None = "None";

    [Doc(
        "Automatic: the newest backup is restored from time to time into a scratch folder, opened and compared"
            + " with the member. None: it is not."
    )]
    [Default(Automatic)]
    [OneOf(Automatic, None)]
    public string Mode { get; init; } = Automatic;

    [Doc("How often; 604800 (a week) when absent.")]
    [Range(1, Limits.MaxSeconds)]
    public int? IntervalSeconds { get; init; }
}

/// <summary>A <see cref="SecretKeyReference"/> but for the default, which a schema has by type.</summary>
public sealed record BackupKeyReference
{
    [Doc("Name of a Secret in the same namespace.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public required string Name { get; init; }

    [Doc("Key of its data.")]
    [Default("key")]
    [Pattern(Patterns.DataKey, "key", MaxLength = 253)]
    public string Key { get; init; } = "key";
}
