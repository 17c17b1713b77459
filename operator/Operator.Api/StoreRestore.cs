using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Takes a StoreCluster that is there back to a state of its backups, once. A new one begins with a backup by
/// spec.bootstrap.restore.</summary>
[Resource("storecluster.io", "v1beta1", "StoreRestore", "storerestores", ShortNames = ["str"])]
[Doc(
    "StoreRestore takes an existing StoreCluster back to what was backed up, in place and once, after it was confirmed."
)]
[PrinterColumn("Cluster", "string", ".spec.clusterRef.name", Description = "The StoreCluster")]
[PrinterColumn(
    "Phase",
    "string",
    ".status.phase",
    Description = "Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded or Failed"
)]
[PrinterColumn("Time", "string", ".spec.time", Description = "The wanted moment")]
[PrinterColumn("Epoch", "integer", ".status.epochAfter", Description = "The cluster's epoch that it begins")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Message",
    "string",
    ".status.message",
    Description = "What is waited for, what to confirm, or what went wrong",
    Priority = 1
)]
public sealed record StoreRestore : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public const string KindText = "StoreRestore";

    public string ApiVersion { get; set; } = StoreCluster.ApiVersionText;

    public string Kind { get; set; } = KindText;

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("What is wanted. Nothing of it can be changed but confirm.")]
    [Cel(
        "self.clusterRef == oldSelf.clusterRef"
            + " && has(self.safetyBackup) == has(oldSelf.safetyBackup) && (!has(self.safetyBackup) ||"
            + " self.safetyBackup == oldSelf.safetyBackup)"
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
            + " && has(self.member) == has(oldSelf.member) && (!has(self.member) || self.member == oldSelf.member)",
        "a StoreRestore cannot be changed but for confirm: make another one"
    )]
    public required StoreRestoreSpec Spec { get; init; }

    [Doc("What became of it.")]
    public StoreRestoreStatus? Status { get; init; }

    object? IHasStatus.Status => Status;
}

[Cel(
    "!has(self.backupRef) || !has(self.from)",
    "a restore is from a StoreBackup or from a location, and not from both"
)]
[Cel(
    "!has(self.backupRef) || !has(self.backupSetID)",
    "a restore from a StoreBackup has its backupSetID from there; leave it out"
)]
[Cel(
    "!has(self.time) || !has(self.revision)",
    "there are time and revision; give one of them, or neither for the latest"
)]
[Cel(
    "!has(self.member) || !(has(self.backupRef) || has(self.from) || has(self.backupSetID) || has(self.time) ||"
        + " has(self.revision))",
    "a restore from a member's disk takes all that is on it: leave backupRef, from, backupSetID, time and revision out"
)]
public sealed record StoreRestoreSpec
{
    /// <summary>The surviving member that has most.</summary>
    public const string Best = "Best";

    public const string Required = "Required",
        IfPossible = "IfPossible",
        None = "None";

    [Doc("The StoreCluster, in the same namespace.")]
    public required ClusterReference ClusterRef { get; init; }

    /// <summary>Its name.</summary>
    [JsonIgnore]
    public string Cluster => ClusterRef.Name;

    [Doc(
        "A StoreBackup in the same namespace. What it holds is restored, unless time or revision ask for"
            + " another state of that cluster. When neither this nor from is given: the backups that the"
            + " StoreCluster itself has taken."
    )]
    public LocalReference? BackupRef { get; init; }

    /// <summary>Its name.</summary>
    [JsonIgnore]
    public string? Backup => BackupRef?.Name;

    [Doc("Where the backups are, when they are not the StoreCluster's own.")]
    public BackupTargetSpec? From { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc(
        "The Secret, in the same namespace, with the key that reads the backups. When absent and there is no"
            + " from: the one that they are encrypted with. Backups for a public key need another one here, with the"
            + " private key; delete that Secret afterwards."
    )]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc(
        "Selects one cluster's backups: status.backupSetID of a StoreBackup, or a cluster ID. By default the"
            + " StoreCluster's current backups; use its status.formerClusterID for a time before an earlier restore."
    )]
    [Pattern(Patterns.ClusterId, "8e9e05c52164694d", MaxLength = 16)]
    public string? BackupSetId { get; init; }

    [Doc(
        "The state of this moment, with its zone, such as 2026-11-27T20:34:00Z, and nothing that was written"
            + " later. When neither this nor revision is given: the latest, or what the named StoreBackup holds."
    )]
    [Pattern(Patterns.Moment, "2026-11-27T20:34:00Z", MaxLength = 33)]
    [Timestamp]
    public string? Time { get; init; }

    [Doc("The state of this revision, such as 120000.")]
    [Range(1, 9_000_000_000_000_000_000)]
    public long? Revision { get; init; }

    [Doc(
        "For a cluster that has lost its quorum for good: form it anew from the disk of this member, such as"
            + " orders-1, or of the Best. status.survivors of the StoreCluster says what each has. It needs no"
            + " backup and no other member."
    )]
    [Pattern("^(Best|[a-z]([-a-z0-9]*[a-z0-9])?)$", "orders-1", MaxLength = 63)]
    public string? Member { get; init; }

    [Doc(
        "One more full backup first, so that what is there now can be gone back to. Required: without it"
            + " nothing is restored. IfPossible: when it fails, the restore goes on. None: it is not taken."
    )]
    [Default(Required)]
    [OneOf(Required, IfPossible, None)]
    public string SafetyBackup { get; init; } = Required;

    [Doc(
        "The value of status.confirmation, CLUSTER@epoch=N. Nothing changes until it is set. It names the epoch"
            + " that is given up, so it is valid only once."
    )]
    [Pattern("^[a-z]([-a-z0-9]*[a-z0-9])?@epoch=[0-9]{1,9}$", "payments@epoch=1", MaxLength = 56)]
    public string? Confirm { get; init; }
}

public sealed record StoreRestoreStatus
{
    public const string Pending = "Pending",
        AwaitingConfirmation = "AwaitingConfirmation",
        TakingSafetyBackup = "SafetyBackup",
        Restoring = "Restoring",
        Joining = "Joining",
        Succeeded = "Succeeded",
        Failed = "Failed";

    [JsonIgnore]
    public bool Ended => Phase is Succeeded or Failed;

    /// <summary>Confirmed, and not at its end.</summary>
    [JsonIgnore]
    public bool UnderWay => Phase is TakingSafetyBackup or Restoring or Joining;

    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc(
        "Pending, AwaitingConfirmation, SafetyBackup, Restoring, Joining, Succeeded or Failed. The last two are final."
    )]
    public string? Phase { get; init; }

    [Doc("What is waited for, what to confirm, or what went wrong and where the former state is.")]
    public string? Message { get; init; }

    [Doc("The value to put into spec.confirm to start the restore. Set once the restore has been planned.")]
    public string? Confirmation { get; init; }

    [Doc("What is restored, and from where.")]
    public RestoreSpec? Source { get; init; }

    [Doc("The member whose disk the cluster is formed anew from.")]
    public string? Member { get; init; }

    [JsonPropertyName("clusterUID")]
    [Doc(
        "Uid of the StoreCluster that it is for. A confirmation is for that one, and for none that is made"
            + " under its name later."
    )]
    public string? ClusterUid { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc("The store's id of the cluster that is given up.")]
    public string? ClusterId { get; init; }

    [Doc("The epoch that the StoreCluster begins with it.")]
    public int? EpochAfter { get; init; }

    [Doc(
        "The newest revision of the cluster when it was planned, as far as the backups know. What was written"
            + " after the wanted state is lost to it."
    )]
    public long? CurrentRevision { get; init; }

    [JsonPropertyName("planTime")]
    [Doc("When that was looked at; every 30 seconds until it is confirmed.")]
    public DateTime? PlannedAt { get; init; }

    [Doc("The full backup that was taken first.")]
    public StoreBackupStatus? SafetyBackup { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("When it was confirmed.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("completionTime")]
    [Doc("When it was seen to have succeeded or failed.")]
    public DateTime? CompletedAt { get; init; }

    [Doc("Reconciling until it ends, then Complete or Failed. Stalled if it has failed or needs user action.")]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}
