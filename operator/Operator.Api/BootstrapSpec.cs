using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Specifies the initial data of a cluster. It applies only during bootstrap, so it is immutable.</summary>
public sealed record BootstrapSpec
{
    public const string FailIfBackupsExist = "Fail",
        RestoreBackups = "Restore",
        IgnoreBackups = "Ignore";

    [Doc("Bootstraps the cluster from a backup. If omitted, the cluster starts empty.")]
    [Cel(
        "has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef == oldSelf.backupRef)"
            + " && has(self.backupSetID) == has(oldSelf.backupSetID)"
            + " && (!has(self.backupSetID) || self.backupSetID == oldSelf.backupSetID)"
            + " && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time)"
            + " && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision =="
            + " oldSelf.revision)"
            + " && has(self.clusterName) == has(oldSelf.clusterName)"
            + " && (!has(self.clusterName) || self.clusterName == oldSelf.clusterName)"
            + " && has(self.locationAsOf) == has(oldSelf.locationAsOf)"
            + " && (!has(self.locationAsOf) || self.locationAsOf == oldSelf.locationAsOf)"
            + " && (has(self.fromSecond) && self.fromSecond) == (has(oldSelf.fromSecond) && oldSelf.fromSecond)"
            + " && has(self.snapshot) == has(oldSelf.snapshot) && has(self.from) == has(oldSelf.from)"
            // The user may change Secrets, endpoints and signature settings, because these fields do not affect which
            // backup is restored.
            + " && (!has(self.from) || !has(self.from.s3) || (has(oldSelf.from.s3) && self.from.s3.bucket =="
            + " oldSelf.from.s3.bucket"
            + " && has(self.from.s3.prefix) == has(oldSelf.from.s3.prefix) && (!has(self.from.s3.prefix) ||"
            + " self.from.s3.prefix == oldSelf.from.s3.prefix)))"
            + " && (!has(self.from) || !has(self.from.azure) || (has(oldSelf.from.azure) &&"
            + " self.from.azure.container == oldSelf.from.azure.container"
            + " && has(self.from.azure.prefix) == has(oldSelf.from.azure.prefix) &&"
            + " (!has(self.from.azure.prefix) || self.from.azure.prefix == oldSelf.from.azure.prefix)"
            + " && has(self.from.azure.account) == has(oldSelf.from.azure.account) &&"
            + " (!has(self.from.azure.account) || self.from.azure.account == oldSelf.from.azure.account)))"
            + " && (!has(self.from) || !has(self.from.gcs) || (has(oldSelf.from.gcs) && self.from.gcs.bucket =="
            + " oldSelf.from.gcs.bucket"
            + " && has(self.from.gcs.prefix) == has(oldSelf.from.gcs.prefix) && (!has(self.from.gcs.prefix) ||"
            + " self.from.gcs.prefix == oldSelf.from.gcs.prefix)))"
            + " && (!has(self.from) || !has(self.from.volume) || (has(oldSelf.from.volume) && self.from.volume"
            + " == oldSelf.from.volume))",
        "bootstrap.restore is immutable; create another StoreCluster to restore different data. The field can be"
            + " removed after the cluster has bootstrapped"
    )]
    public RestoreSpec? Restore { get; init; }

    [Doc(
        "What a cluster that would start empty does if spec.backup.target already contains backups. With Fail, it does"
            + " not start. With Restore, it restores the latest backup of the StoreCluster with this namespace and"
            + " name, so one manifest both creates and rebuilds the cluster. With Ignore, it starts empty without"
            + " checking the target. This field can be changed at any time. Default: Fail."
    )]
    [OneOf(FailIfBackupsExist, RestoreBackups, IgnoreBackups)]
    public string? ExistingBackups { get; init; }

    [Doc(
        "IDs of earlier clusters whose retained volumes must not be reused, such as 8e9e05c52164694d (see"
            + " status.retainedVolumes.clusterID). By default, a recreated StoreCluster reuses the retained volumes of"
            + " the cluster with the same name."
    )]
    public IReadOnlyList<string>? IgnoreVolumesOf { get; init; }
}

[Cel(
    "(has(self.backupRef) ? 1 : 0) + (has(self.from) ? 1 : 0) + (has(self.snapshot) ? 1 : 0) == 1",
    "a restore must set exactly one of 'backupRef', 'from' and 'snapshot'"
)]
[Cel(
    "!has(self.snapshot) || !(has(self.backupSetID) || has(self.time) || has(self.revision) ||"
        + " has(self.encryptionKeySecretRef))",
    "a snapshot is unencrypted and contains a single point in time; omit 'backupSetID', 'time', 'revision' and"
        + " 'encryptionKeySecretRef'"
)]
[Cel(
    "!has(self.backupRef) || !has(self.backupSetID)",
    "backupSetID cannot be combined with backupRef, because the StoreBackup provides it; remove backupSetID, or use"
        + " 'from' instead of backupRef"
)]
[Cel(
    "!has(self.time) || !has(self.revision)",
    "bootstrap.restore sets both 'time' and 'revision'; set only one, or neither to restore the latest state"
)]
[Cel(
    "!has(self.clusterName) || (has(self.from) && !has(self.backupSetID))",
    "clusterName requires 'from', and cannot be combined with backupSetID"
)]
[Cel(
    "!has(self.fromSecond) || !self.fromSecond || has(self.backupRef)",
    "fromSecond requires backupRef; without a StoreBackup, specify the second location in 'from'"
)]
[Cel(
    "!has(self.locationAsOf) || has(self.backupRef) || (has(self.from) && !has(self.from.volume))",
    "locationAsOf requires backups in a bucket or container with versioning"
)]
public sealed record RestoreSpec
{
    [Doc(
        "The StoreBackup to restore, in the same namespace. This is the simplest way to clone a cluster: the"
            + " StoreBackup provides the backup location and the encryption key, even if its StoreCluster has been"
            + " deleted. To restore a different recovery point of the same cluster, also set 'time' or 'revision'. If"
            + " the StoreBackup does not exist or has not completed, the operator waits for it."
    )]
    public LocalReference? BackupRef { get; init; }

    /// <summary>The name of the StoreBackup that <see cref="BackupRef"/> refers to.</summary>
    [JsonIgnore]
    public string? Backup => BackupRef?.Name;

    [Doc("The location of the backups. Use it instead of backupRef if there is no StoreBackup.")]
    public BackupTargetSpec? From { get; init; }

    [Doc("With backupRef, restores from the second location of the StoreBackup's cluster (spec.backup.second).")]
    public bool? FromSecond { get; init; }

    [Doc(
        "Reads a bucket or container with versioning as it was at this time, before its backups were deleted or"
            + " overwritten. Not supported by images of version 0.1.0."
    )]
    [Pattern(Patterns.Timestamp, "2026-11-27T20:34:00Z", MaxLength = 35)]
    [Timestamp]
    public string? LocationAsOf { get; init; }

    [Doc("Restores a file written by 'etcdctl snapshot save', from either etcd or StoreCluster, instead of a backup.")]
    public SnapshotSpec? Snapshot { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the key to decrypt the backups. With backupRef, it defaults to"
            + " the Secret that the StoreBackup was encrypted with. Backups that are encrypted with a public key"
            + " require a separate Secret with the private key; delete that Secret after the restore. Omit this field"
            + " for unencrypted backups."
    )]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc(
        "The backup set to restore if the location contains backups of several clusters. Use the status.backupSetID of"
            + " any StoreBackup of the source cluster. If no clone of that cluster shares the location, you can also"
            + " use its status.clusterID."
    )]
    [Pattern(Patterns.ClusterId, "8e9e05c52164694d", MaxLength = 16)]
    public string? BackupSetId { get; init; }

    [Doc(
        "Selects the backup set by the NAMESPACE/NAME of its StoreCluster, instead of by backupSetID. If that cluster"
            + " was restored, the set that covers 'time' is used, or else the latest."
    )]
    [Pattern("^[a-z0-9][-a-z0-9]*/[a-z][-a-z0-9]*$", "shop/orders", MaxLength = 104)]
    public string? ClusterName { get; init; }

    [Doc(
        "The point in time to restore, including the time zone, such as 2026-11-27T20:34:00Z. Later writes are not"
            + " restored. If neither 'time' nor 'revision' is set, the backup in backupRef is restored, or the latest"
            + " state if backupRef is not set."
    )]
    [Pattern(Patterns.Timestamp, "2026-11-27T20:34:00Z", MaxLength = 35)]
    [Timestamp]
    public string? Time { get; init; }

    [Doc("The revision to restore, such as 120000.")]
    [Range(1, 9_000_000_000_000_000_000)]
    public long? Revision { get; init; }

    [Doc(
        "With 'revision', restores the last leases, users and roles that the revision had by this time, instead of"
            + " its first ones. For the backup in backupRef, it is that backup's time."
    )]
    [Pattern(Patterns.Timestamp, "2026-11-27T20:34:00Z", MaxLength = 33)]
    [Timestamp]
    public string? AsOf { get; init; }
}
