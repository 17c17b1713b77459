using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// Performs a one-time, in-place restore of an existing StoreCluster or StoreTenant. To create a new cluster from a
/// backup, use spec.bootstrap.restore instead.
/// </summary>
[Resource("storecluster.io", "v1beta1", "StoreRestore", "storerestores", ShortNames = ["str"])]
[Doc(
    "StoreRestore performs a one-time, in-place restore of an existing StoreCluster or StoreTenant. It starts only"
        + " after it is confirmed."
)]
[PrinterColumn("Cluster", "string", ".spec.clusterRef.name", Description = "Name of the StoreCluster")]
[PrinterColumn("Tenant", "string", ".spec.tenantRef.name", Description = "Name of the StoreTenant")]
[PrinterColumn(
    "Phase",
    "string",
    ".status.phase",
    Description = "Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded, Failed, Canceling or"
        + " Canceled"
)]
[PrinterColumn("Time", "string", ".spec.time", Description = "Point in time to restore")]
[PrinterColumn(
    "Incarnation",
    "integer",
    ".status.incarnationAfter",
    Description = "Incarnation of the cluster after the restore"
)]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Message",
    "string",
    ".status.message",
    Description = "Details about the progress, confirmation or failure",
    Priority = 1
)]
public sealed record StoreRestore : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public const string KindText = "StoreRestore";

    public string ApiVersion { get; set; } = StoreCluster.ApiVersionText;

    public string Kind { get; set; } = KindText;

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("Specification of the restore. All fields except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable.")]
    [Cel(
        "has(self.clusterRef) == has(oldSelf.clusterRef) && (!has(self.clusterRef) || self.clusterRef =="
            + " oldSelf.clusterRef)"
            + " && has(self.tenantRef) == has(oldSelf.tenantRef) && (!has(self.tenantRef) || self.tenantRef =="
            + " oldSelf.tenantRef)"
            + " && has(self.safetyBackup) == has(oldSelf.safetyBackup) && (!has(self.safetyBackup) ||"
            + " self.safetyBackup == oldSelf.safetyBackup)"
            + " && has(self.skipSourceCheck) == has(oldSelf.skipSourceCheck) && (!has(self.skipSourceCheck) ||"
            + " self.skipSourceCheck == oldSelf.skipSourceCheck)"
            + " && has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef =="
            + " oldSelf.backupRef)"
            + " && has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from)"
            + " && has(self.encryptionKeySecretRef) == has(oldSelf.encryptionKeySecretRef) &&"
            + " (!has(self.encryptionKeySecretRef) || self.encryptionKeySecretRef =="
            + " oldSelf.encryptionKeySecretRef)"
            + " && has(self.backupSetID) == has(oldSelf.backupSetID) && (!has(self.backupSetID) || self.backupSetID =="
            + " oldSelf.backupSetID)"
            + " && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time)"
            + " && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision =="
            + " oldSelf.revision)"
            + " && (has(self.fromSecond) && self.fromSecond) == (has(oldSelf.fromSecond) && oldSelf.fromSecond)"
            + " && has(self.locationAsOf) == has(oldSelf.locationAsOf) && (!has(self.locationAsOf) ||"
            + " self.locationAsOf == oldSelf.locationAsOf)"
            + " && has(self.member) == has(oldSelf.member) && (!has(self.member) || self.member == oldSelf.member)",
        "all fields of a StoreRestore except 'cancel', 'confirm' and 'keepSafetyBackup' are immutable; create a new"
            + " one"
    )]
    [Cel(
        "!has(oldSelf.keepSafetyBackup) || oldSelf.keepSafetyBackup || (has(self.keepSafetyBackup) &&"
            + " !self.keepSafetyBackup)",
        "a released safety backup cannot be kept again"
    )]
    public required StoreRestoreSpec Spec { get; init; }

    [Doc("Most recently observed status of the restore.")]
    public StoreRestoreStatus? Status { get; init; }

    object? IHasStatus.Status => Status;
}

[Cel("has(self.clusterRef) != has(self.tenantRef)", "a restore must set exactly one of 'clusterRef' and 'tenantRef'")]
[Cel(
    "!has(self.tenantRef) || !(has(self.backupRef) || has(self.from) || has(self.backupSetID) ||"
        + " has(self.encryptionKeySecretRef) || has(self.member))",
    "a tenant is restored only from its own history and backups; remove 'backupRef', 'from', 'backupSetID',"
        + " 'encryptionKeySecretRef' and 'member'"
)]
[Cel(
    "!has(self.tenantRef) || has(self.time) || has(self.revision)",
    "a restore of a tenant must set 'time' or 'revision'"
)]
[Cel("!has(self.backupRef) || !has(self.from)", "a restore can set only one of 'backupRef' and 'from'")]
[Cel(
    "!has(self.backupRef) || !has(self.backupSetID)",
    "backupSetID cannot be combined with backupRef, because the StoreBackup provides it; remove backupSetID"
)]
[Cel(
    "!has(self.time) || !has(self.revision)",
    "both 'time' and 'revision' are set; set only one, or neither to restore the latest state"
)]
[Cel(
    "!has(self.member) || !(has(self.backupRef) || has(self.from) || has(self.backupSetID) || has(self.time) ||"
        + " has(self.revision))",
    "a restore from a member uses all data on its disk; remove 'backupRef', 'from', 'backupSetID', 'time' and"
        + " 'revision'"
)]
[Cel(
    "!has(self.fromSecond) || !self.fromSecond || !(has(self.from) || has(self.member) || has(self.tenantRef))",
    "fromSecond cannot be combined with 'from', 'member' or 'tenantRef'"
)]
[Cel(
    "!has(self.locationAsOf) || !(has(self.member) || has(self.tenantRef) || (has(self.from) &&"
        + " has(self.from.volume)))",
    "locationAsOf requires a restore of a cluster from a bucket or container with versioning"
)]
[Cel(
    "!has(self.cancel) || !(has(self.member) || has(self.tenantRef))",
    "only a restore of a cluster from a backup can be canceled; remove 'cancel'"
)]
public sealed record StoreRestoreSpec
{
    /// <summary>The value of <see cref="Member"/> that selects the most up-to-date surviving member.</summary>
    public const string Best = "Best";

    public const string Required = "Required",
        IfPossible = "IfPossible",
        None = "None";

    public const string IfUnused = "IfUnused",
        DiscardWrites = "DiscardWrites";

    [Doc("The StoreCluster to restore. It must be in the same namespace.")]
    public ClusterReference? ClusterRef { get; init; }

    /// <summary>
    /// The name of the StoreCluster to restore. It is empty for a tenant's restore, which must never match a cluster,
    /// even if both references are set.
    /// </summary>
    [JsonIgnore]
    public string Cluster => TenantRef is null ? ClusterRef?.Name ?? "" : "";

    [Doc(
        "The StoreTenant to restore instead of a whole cluster. It must be in the same namespace. The tenant is"
            + " restored to 'time' or 'revision' from its own history and backups, while other tenants keep running."
    )]
    public LocalReference? TenantRef { get; init; }

    [Doc(
        "The StoreBackup to restore, in the same namespace. To restore a different recovery point of the same cluster,"
            + " also set 'time' or 'revision'. If neither 'backupRef' nor 'from' is set, the StoreCluster's own backups"
            + " are used."
    )]
    public LocalReference? BackupRef { get; init; }

    /// <summary>The name of the StoreBackup that <see cref="BackupRef"/> refers to.</summary>
    [JsonIgnore]
    public string? Backup => BackupRef?.Name;

    [Doc("The location of the backups, if it differs from the StoreCluster's own backup target.")]
    public BackupTargetSpec? From { get; init; }

    [Doc("Restores from the second location (spec.backup.second) of the StoreCluster or of backupRef.")]
    public bool? FromSecond { get; init; }

    [Doc(
        "Reads a bucket or container with versioning as it was at this time, before its backups were deleted or"
            + " overwritten. Not supported by images of version 0.1.0."
    )]
    [Pattern(Patterns.Timestamp, "2026-11-27T20:34:00Z", MaxLength = 35)]
    [Timestamp]
    public string? LocationAsOf { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the key to decrypt the backups. Unless 'from' is set, it"
            + " defaults to the Secret that they were encrypted with. Backups that are encrypted with a public key"
            + " require a separate Secret with the private key; delete that Secret after the restore."
    )]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc(
        "The backup set to restore, given as the status.backupSetID of a StoreBackup or as a cluster ID. By default,"
            + " the StoreCluster's current backups are used, or the earlier set that covers 'time' if it precedes the"
            + " last restore."
    )]
    [Pattern(Patterns.ClusterId, "8e9e05c52164694d", MaxLength = 16)]
    public string? BackupSetId { get; init; }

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
        "Recovers from permanent quorum loss by rebuilding the cluster from the disk of this member, such as orders-1."
            + " The value Best selects the most up-to-date member in status.survivors of the StoreCluster. No backup"
            + " and no other member is required."
    )]
    [Pattern("^(Best|[a-z]([-a-z0-9]*[a-z0-9])?)$", "orders-1", MaxLength = 63)]
    public string? Member { get; init; }

    [Doc(
        "Whether to back up every acknowledged write first, so that the restore can be undone. With Required, the"
            + " restore proceeds only if that backup succeeds. With IfPossible, it proceeds even if the backup fails."
            + " None skips the backup. The previous volumes are retained in every case. A tenant needs no safety"
            + " backup, because its history keeps the previous state."
    )]
    [Default(Required)]
    [OneOf(Required, IfPossible, None)]
    public string SafetyBackup { get; init; } = Required;

    [Doc(
        "Whether the safety backup is exempt from spec.backup.retention until this StoreRestore is deleted. Set it to"
            + " false to release the backup earlier. Default: true."
    )]
    public bool? KeepSafetyBackup { get; init; }

    [Doc(
        "Stop the members without first reading the backups in a separate pod. Set it if that pod cannot run, for"
            + " example because of a ResourceQuota. If the backups are unusable, the cluster is then down until you"
            + " restore other backups or cancel the restore."
    )]
    public bool? SkipSourceCheck { get; init; }

    [Doc(
        "Confirms the restore. Set it to the value of status.confirmation, which has the form CLUSTER@incarnation=N or"
            + " TENANT@incarnation=N.M. Nothing is changed until it is set. The value includes the incarnation"
            + " that is replaced, so it is valid only once."
    )]
    [Pattern(
        "^[a-z]([-a-z0-9]*[a-z0-9])?@incarnation=[0-9]{1,10}([.][0-9]{1,20})?$",
        "payments@incarnation=1",
        MaxLength = 100
    )]
    public string? Confirm { get; init; }

    [Doc(
        "Cancels the restore, and returns the cluster to its previous volumes. IfUnused does so only until the restored"
            + " cluster serves. DiscardWrites also does so later, until those volumes are released or another restore"
            + " starts. The writes to the restored cluster then remain only in its backups and its retained volumes."
    )]
    [OneOf(IfUnused, DiscardWrites)]
    public string? Cancel { get; init; }
}

public sealed record StoreRestoreStatus
{
    public const string Pending = "Pending",
        AwaitingConfirmation = "AwaitingConfirmation",
        TakingSafetyBackup = "SafetyBackup",
        Restoring = "Restoring",
        Joining = "Joining",
        Succeeded = "Succeeded",
        Failed = "Failed",
        Canceling = "Canceling",
        Canceled = "Canceled";

    [JsonIgnore]
    public bool IsFinished => Phase is Succeeded or Failed or Canceled;

    /// <summary>Whether the restore has been confirmed and has not finished.</summary>
    [JsonIgnore]
    public bool IsInProgress => Phase is TakingSafetyBackup or Restoring or Joining or Canceling;

    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc(
        "Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded, Failed, Canceling or Canceled."
            + " Failed and Canceled are final. Succeeded changes only if spec.cancel is set."
    )]
    public string? Phase { get; init; }

    [Doc(
        "Details about what the restore is waiting for or what must be confirmed. After a failure, it gives the cause"
            + " and the location of the previous state."
    )]
    public string? Message { get; init; }

    [Doc("The value to set in spec.confirm to start the restore. Present once the restore has been planned.")]
    public string? Confirmation { get; init; }

    [Doc("Present if spec.cancel was rejected. To try again, remove spec.cancel, and set it once this field is gone.")]
    public RejectedCancelStatus? RejectedCancel { get; init; }

    [Doc("The resolved backup location and recovery point.")]
    public RestoreSpec? Source { get; init; }

    [Doc("The recovery point and progress of a tenant's restore.")]
    public TenantRestoreStatus? Tenant { get; init; }

    [Doc("The member from whose disk the cluster is rebuilt.")]
    public string? Member { get; init; }

    [JsonPropertyName("clusterUID")]
    [Doc(
        "UID of the target StoreCluster. A confirmation applies only to that object, and not to a later one with the"
            + " same name."
    )]
    public string? ClusterUid { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc("ID of the cluster that the restore replaces.")]
    public string? ClusterId { get; init; }

    [Doc("The incarnation of the StoreCluster after the restore.")]
    public int? IncarnationAfter { get; init; }

    [Doc(
        "The latest backed-up revision of the cluster when the restore was planned. Writes after the recovery point are"
            + " not part of the restored cluster."
    )]
    public long? CurrentRevision { get; init; }

    [JsonPropertyName("planTime")]
    [Doc("Time at which the restore was planned. A cluster's plan is refreshed every 30 seconds until confirmed.")]
    public DateTime? PlannedAt { get; init; }

    [Doc("The full backup that was taken before the restore. After quiesceTime, it has every acknowledged write.")]
    public StoreBackupStatus? SafetyBackup { get; init; }

    [Doc("The holds of the safety backups that preceded the one in safetyBackup. All are released together.")]
    public IReadOnlyList<string>? EarlierHolds { get; init; }

    [JsonPropertyName("quiesceTime")]
    [Doc("Time at which the operator began to stop serving clients, in order to take the final safety backup.")]
    public DateTime? QuiescedAt { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the restore was confirmed.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("completionTime")]
    [Doc("Time at which the operator observed that the restore had finished.")]
    public DateTime? CompletedAt { get; init; }

    [Doc(
        "Conditions of the restore. Reconciling is set while the restore is in progress, and Complete or Failed is set"
            + " when it finishes. A canceled restore has Failed. Stalled is set if the restore has failed or needs user"
            + " action."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}

public sealed record RejectedCancelStatus
{
    [Doc("The value of spec.cancel that was rejected.")]
    public required string Request { get; init; }

    [Doc("Explains why the restore was not canceled, and what to do instead.")]
    public required string Message { get; init; }
}

public sealed record TenantRestoreStatus
{
    [Doc("The revision that the tenant is restored to.")]
    public long? Revision { get; init; }

    [Doc("The number of keys that differed from the recovery point when the restore was planned.")]
    public long? PlannedKeys { get; init; }

    [Doc("The number of keys that have been written or deleted.")]
    public long? ChangedKeys { get; init; }

    [Doc("The last revision before the restore. To undo the restore, restore the tenant to this revision.")]
    public long? PreviousRevision { get; init; }
}
