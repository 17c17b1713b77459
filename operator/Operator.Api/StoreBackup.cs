using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// An on-demand full backup. A hold keeps it in the backup target until the StoreBackup is deleted or spec.keep is
/// false. It then follows the same retention policy as the agents' automatic backups.
/// </summary>
[Resource("storecluster.io", "v1beta1", "StoreBackup", "storebackups", ShortNames = ["stb"])]
[Doc("StoreBackup requests a single on-demand full backup of a StoreCluster.")]
[PrinterColumn("Cluster", "string", ".spec.clusterRef.name", Description = "Name of the StoreCluster")]
[PrinterColumn("Phase", "string", ".status.phase", Description = "Pending, Running, Succeeded or Failed")]
[PrinterColumn("Retention", "string", ".status.retention", Description = "Kept, Policy, Expired or Unknown")]
[PrinterColumn("Revision", "integer", ".status.revision", Description = "Revision that the backup contains")]
[PrinterColumn("Bytes", "integer", ".status.storedBytes", Description = "Stored size of the backup")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Message",
    "string",
    ".status.message",
    Description = "Details about the progress or failure",
    Priority = 1
)]
public sealed record StoreBackup : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    /// <summary>The finalizer of a StoreBackup or StoreRestore that has a hold.</summary>
    public const string Finalizer = "storecluster.io/release-backup";

    public string ApiVersion { get; set; } = StoreCluster.ApiVersionText;

    public string Kind { get; set; } = "StoreBackup";

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("Specification of the backup. All fields except 'keep' are immutable.")]
    [Cel(
        "self.clusterRef == oldSelf.clusterRef && has(self.timeoutSeconds) == has(oldSelf.timeoutSeconds)"
            + " && (!has(self.timeoutSeconds) || self.timeoutSeconds == oldSelf.timeoutSeconds)"
            + " && has(self.verify) == has(oldSelf.verify) && (!has(self.verify) || self.verify == oldSelf.verify)",
        "a StoreBackup is immutable, except for 'keep'; create a new one"
    )]
    [Cel(
        "!has(oldSelf.keep) || oldSelf.keep || (has(self.keep) && !self.keep)",
        "a released backup cannot be kept again; create a new StoreBackup"
    )]
    public required StoreBackupSpec Spec { get; init; }

    [Doc("Most recently observed status of the backup.")]
    public StoreBackupStatus? Status { get; init; }

    object? IHasStatus.Status => Status;
}

public sealed record StoreBackupSpec
{
    [Doc("The StoreCluster to back up. It must be in the same namespace and have spec.backup set.")]
    public required ClusterReference ClusterRef { get; init; }

    /// <summary>The name of the StoreCluster that <see cref="ClusterRef"/> refers to.</summary>
    [JsonIgnore]
    public string Cluster => ClusterRef.Name;

    [Doc(
        "Number of seconds after which the StoreBackup is marked as failed, even if it has not started. An agent still"
            + " finishes a backup that is already running."
    )]
    [Default(3600)]
    [Range(60, 604800)]
    public int TimeoutSeconds { get; init; } = 3600;

    [Doc("If true, the StoreBackup succeeds only after the new backup has passed a restore verification.")]
    public bool? Verify { get; init; }

    [Doc(
        "Whether the backup is exempt from spec.backup.retention until this StoreBackup is deleted. Set it to false to"
            + " release the backup earlier. A StoreBackupSchedule sets it to false. Default: true."
    )]
    public bool? Keep { get; init; }
}

public sealed record StoreBackupStatus
{
    public const string Pending = "Pending",
        Running = "Running",
        Succeeded = "Succeeded",
        Failed = "Failed";

    public const string Kept = "Kept",
        Policy = "Policy",
        Expired = "Expired",
        Unknown = "Unknown";

    [JsonIgnore]
    public bool IsFinished => Phase is Succeeded or Failed;

    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc("Pending, Running, Succeeded or Failed. The last two are final.")]
    public string? Phase { get; init; }

    [Doc("Details about what the backup is waiting for, or why it failed.")]
    public string? Message { get; init; }

    [Doc("Name of the StoreCluster, as recorded when the backup started.")]
    public string? Cluster { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc("The status.clusterID of the StoreCluster.")]
    public string? ClusterId { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc(
        "Identifies the cluster's backups in the backup target. Use it as backupSetID in a restore. Set when the backup"
            + " succeeds."
    )]
    public string? BackupSetId { get; init; }

    [Doc("The cluster's backup target and encryption key at the time the backup started.")]
    public BackupSource? Source { get; init; }

    [Doc(
        "ID of the latest full backup at the time this backup started. This StoreBackup succeeds when a newer full"
            + " backup exists."
    )]
    public string? PreviousFullBackup { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the backup started, or started waiting. It is recorded before the first request to an agent.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("completionTime")]
    [Doc("Time at which the operator observed that the backup had succeeded or failed.")]
    public DateTime? CompletedAt { get; init; }

    [Doc("The location where the backup is stored.")]
    public string? Location { get; init; }

    [Doc("ID of the backup in the backup target.")]
    public string? Id { get; init; }

    [Doc("The store revision that the backup contains.")]
    public long? Revision { get; init; }

    [Doc("The point in time that the backup represents.")]
    public DateTime? Time { get; init; }

    [Doc("Uncompressed size of the backup, in bytes.")]
    public long? Bytes { get; init; }

    [Doc("Compressed size of the backup in the backup target, in bytes.")]
    public long? StoredBytes { get; init; }

    [Doc(
        "Whether a successful backup still exists, checked every five minutes. Kept: a hold protects it. Policy: it"
            + " expires with spec.backup.retention. Expired: it can no longer be restored. Unknown: it is not kept,"
            + " and belongs to a backup set from before a restore, whose expiry the agents do not report."
    )]
    public string? Retention { get; init; }

    [Doc("Name of the hold that keeps the backup. It is recorded before it is requested, and removed on release.")]
    public string? Hold { get; init; }

    [Doc("The backup that the hold keeps at the second location, once it exists.")]
    public FullBackupStatus? Second { get; init; }

    [JsonPropertyName("releaseTime")]
    [Doc("Time at which the agents first accepted the request to release the backup.")]
    public DateTime? ReleasedAt { get; init; }

    [Doc(
        "Conditions of the backup. Reconciling is set while the backup is in progress, and Complete or Failed is set"
            + " when it finishes. Stalled is set if the backup has failed or needs user action."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}

/// <summary>The information needed to find a backup after its StoreCluster has been deleted.</summary>
public sealed record BackupSource
{
    [Doc("The location where the backups are stored.")]
    public required BackupTargetSpec Target { get; init; }

    [Doc("The second location, if the cluster has one.")]
    public BackupTargetSpec? Second { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc("The Secret in the same namespace that contains the encryption key. Absent if the backups are unencrypted.")]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    public static BackupSource Of(BackupSpec backup) =>
        new()
        {
            Target = backup.Target,
            Second = backup.Second,
            EncryptionKeySecret = backup.EncryptionKeySecret,
        };
}
