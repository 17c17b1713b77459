using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>One full backup, taken now. It is kept and removed at the location as those that the agents take by
/// themselves are: deleting a StoreBackup removes nothing there.</summary>
[Resource("storecluster.io", "v1beta1", "StoreBackup", "storebackups", ShortNames = ["stb"])]
[Doc("StoreBackup has one full backup of a StoreCluster taken, now and once.")]
[PrinterColumn("Cluster", "string", ".spec.clusterRef.name", Description = "The StoreCluster")]
[PrinterColumn("Phase", "string", ".status.phase", Description = "Pending, Running, Succeeded or Failed")]
[PrinterColumn("Revision", "integer", ".status.revision", Description = "The revision that it holds")]
[PrinterColumn("Bytes", "integer", ".status.storedBytes", Description = "What is stored of it")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Message",
    "string",
    ".status.message",
    Description = "What is waited for, or what went wrong",
    Priority = 1
)]
public sealed record StoreBackup : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public string ApiVersion { get; set; } = StoreCluster.ApiVersionText;

    public string Kind { get; set; } = "StoreBackup";

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("What is wanted. It cannot be changed.")]
    [Cel("self == oldSelf", "a StoreBackup cannot be changed: make another one")]
    public required StoreBackupSpec Spec { get; init; }

    [Doc("What became of it.")]
    public StoreBackupStatus? Status { get; init; }

    object? IHasStatus.Status => Status;
}

public sealed record StoreBackupSpec
{
    [Doc("The StoreCluster, in the same namespace. It has to have spec.backup, which says where backups go.")]
    public required ClusterReference ClusterRef { get; init; }

    /// <summary>Its name.</summary>
    [JsonIgnore]
    public string Cluster => ClusterRef.Name;

    [Doc("After so many seconds it has failed, also when it could not begin. What an agent has begun it still ends.")]
    [Default(3600)]
    [Range(60, 604800)]
    public int TimeoutSeconds { get; init; } = 3600;
}

public sealed record StoreBackupStatus
{
    public const string Pending = "Pending",
        Running = "Running",
        Succeeded = "Succeeded",
        Failed = "Failed";

    [JsonIgnore]
    public bool Ended => Phase is Succeeded or Failed;

    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc("Pending, Running, Succeeded or Failed. The last two are final.")]
    public string? Phase { get; init; }

    [Doc("What is waited for, or what went wrong.")]
    public string? Message { get; init; }

    [Doc("The StoreCluster that it is of, as it was when it began.")]
    public string? Cluster { get; init; }

    [JsonPropertyName("clusterID")]
    [Doc("The status.clusterID of that StoreCluster.")]
    public string? ClusterId { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc("Identifies that cluster's backups at the location, for backupSetID in a restore. Set when it succeeds.")]
    public string? BackupSetId { get; init; }

    [Doc("Where backups of that cluster went when it began, and what they are encrypted with.")]
    public BackupSource? Source { get; init; }

    [Doc("The newest full backup when it began; the next one is this.")]
    public string? After { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("When it began, or since when it is waited for. It is written here before the first request.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("completionTime")]
    [Doc("When it was seen to have succeeded or failed.")]
    public DateTime? CompletedAt { get; init; }

    [Doc("Where it is.")]
    public string? Location { get; init; }

    [Doc("Its name there.")]
    public string? Id { get; init; }

    [Doc("The revision that it holds.")]
    public long? Revision { get; init; }

    [Doc("The moment that it holds.")]
    public DateTime? Time { get; init; }

    [Doc("Bytes of its content.")]
    public long? Bytes { get; init; }

    [Doc("Bytes that are stored of it, compressed.")]
    public long? StoredBytes { get; init; }

    [Doc("Reconciling until it ends, then Complete or Failed. Stalled if it has failed or needs user action.")]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}

/// <summary>All that is needed to find a backup again when the StoreCluster that it is of is gone.</summary>
public sealed record BackupSource
{
    [Doc("Where backups are kept.")]
    public required BackupTargetSpec Target { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc("The Secret, in the same namespace, with the key that they are encrypted with; absent when they are not.")]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    public static BackupSource Of(BackupSpec backup) =>
        new() { Target = backup.Target, EncryptionKeySecret = backup.EncryptionKeySecret };
}
