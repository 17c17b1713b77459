using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// The contents of the backup target, as last reported by the backup agents. Backup health is reported separately, in
/// the status conditions.
/// </summary>
public sealed record BackupStatus
{
    [Doc("The location where backups are stored.")]
    public string? Location { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc("Identifies this cluster's backups at the location. Use it as backupSetID in a restore.")]
    public string? BackupSetId { get; init; }

    [JsonPropertyName("cloneBackupSetIDs")]
    [Doc(
        "The backup sets of copies of this cluster that use the same location. A restore from that location must then"
            + " name a backup set; a StoreRestore of this cluster does so by default."
    )]
    public IReadOnlyList<string>? CloneBackupSetIds { get; init; }

    [Doc(
        "Fingerprint of the public key with which backups are encrypted. Restoring them requires the matching private"
            + " key. The value is the first 16 digits of the output of 'openssl pkey -in FILE -pubout -outform DER |"
            + " sha256sum'. Absent if a symmetric key is used."
    )]
    public string? PublicKey { get; init; }

    [Doc(
        "Start of the recovery window. Any point in time from then until recoverableUntil can be restored."
            + " Absent while the window is shorter than a second."
    )]
    public DateTime? RecoverableFrom { get; init; }

    [JsonPropertyName("olderRecoveryPoints")]
    [Doc("Recovery points that precede recoverableFrom, oldest first. At most the latest 100 are listed.")]
    public IReadOnlyList<RecoveryPointStatus>? OlderRecoveryPoints { get; init; }

    [Doc("Periods before recoverableFrom whose backups are damaged or were never taken, oldest first.")]
    public IReadOnlyList<RecoveryHoleStatus>? Holes { get; init; }

    [Doc(
        "End of the recovery window. Every write that was acknowledged before this time can be restored. Unless other"
            + " status fields change, this field is updated only when the time has advanced by half of"
            + " spec.backup.recoveryPointSeconds. The backup agents' metrics report the time to the second."
    )]
    public DateTime? RecoverableUntil { get; init; }

    [Doc("The revision at recoverableUntil.")]
    public long? RecoverableRevision { get; init; }

    [Doc("Number of full backups in the backup target.")]
    public int? FullBackupCount { get; init; }

    [Doc("The latest full backup.")]
    public FullBackupStatus? LastFull { get; init; }

    [Doc("The result of the latest restore verification.")]
    public VerificationStatus? LastVerification { get; init; }

    [Doc("Time of the latest successful restore verification.")]
    public DateTime? LastSuccessfulVerificationTime { get; init; }
}

public sealed record RecoveryPointStatus
{
    [Doc("The time of the recovery point, or the start of the range if 'until' is set.")]
    public required DateTime From { get; init; }

    [Doc("End of a range in which any point in time can be restored. Absent for a single recovery point.")]
    public DateTime? Until { get; init; }
}

public sealed record RecoveryHoleStatus
{
    [Doc("The last recovery point before the hole.")]
    public required DateTime From { get; init; }

    [Doc("The first recovery point after the hole.")]
    public required DateTime Until { get; init; }

    [Doc("The first revision in the hole. Absent if no revision is missing.")]
    public long? FirstRevision { get; init; }

    [Doc("The last revision in the hole. Absent if no revision is missing.")]
    public long? LastRevision { get; init; }
}

public sealed record FullBackupStatus
{
    [Doc("ID of the backup in the backup target.")]
    public required string Id { get; init; }

    [Doc("The store revision that the backup contains.")]
    public long Revision { get; init; }

    [Doc("The point in time that the backup represents.")]
    public DateTime Time { get; init; }

    [Doc("Uncompressed size of the backup, in bytes.")]
    public long Bytes { get; init; }

    [Doc("Compressed size of the backup in the backup target, in bytes.")]
    public long StoredBytes { get; init; }
}

public sealed record VerificationStatus
{
    [Doc("Time of the verification.")]
    public DateTime Time { get; init; }

    [Doc("Whether the backup was restored and opened successfully, and matched the member's data.")]
    public bool Passed { get; init; }

    [Doc("The revision that was restored.")]
    public long Revision { get; init; }

    [Doc("Duration of the verification, in seconds.")]
    public long DurationSeconds { get; init; }

    [Doc("Describes the failure, or any check that was skipped. Absent if there is nothing to report.")]
    public string? Message { get; init; }
}
