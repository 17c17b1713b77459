using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>A replicated store: what the user wants, and what the operator sees. The CRD in crds/ is generated from
/// this class.</summary>
/// <remarks>The short name is store: sc is StorageClass, and stc the StorageCluster of others.</remarks>
[Resource("storecluster.io", "v1beta1", "StoreCluster", "storeclusters", ShortNames = ["store"])]
[Doc("StoreCluster is an etcd-compatible, Raft-replicated key-value store that the operator forms, heals and scales.")]
[Scale(".spec.replicas", ".status.replicas", ".status.selector")]
[PrinterColumn("Ready", "string", ".status.conditions[?(@.type==\"Ready\")].status", Description = "Matches its spec")]
[PrinterColumn("Status", "string", ".status.phase", Description = "What the cluster is doing")]
[PrinterColumn("Members", "integer", ".status.readyReplicas", Description = "Members that serve")]
[PrinterColumn("Desired", "integer", ".spec.replicas", Description = "Members that are wanted")]
[PrinterColumn("Leader", "string", ".status.leader", Description = "The member that leads")]
[PrinterColumn("Version", "string", ".status.version", Description = "The lowest version that runs")]
[PrinterColumn("Reason", "string", ".status.conditions[0].reason", Description = "Of Stalled, Reconciling or Ready")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn("Blocked", "string", ".status.blocked[0].reason", Description = "Why nothing moves", Priority = 1)]
[PrinterColumn(
    "Backup",
    "string",
    ".status.conditions[?(@.type==\"BackupReady\")].status",
    Description = "Backups are recent enough",
    Priority = 1
)]
[PrinterColumn("Message", "string", ".status.conditions[0].message", Description = "Details", Priority = 1)]
[Cel(
    "size(self.metadata.name) <= 40",
    "metadata.name must be at most 40 characters: the names of pods and volumes are made from it"
)]
[Cel(
    "!self.metadata.name.contains('.')",
    "metadata.name must not contain a dot: it is a part of DNS names of one label"
)]
[Cel("self.metadata.name.matches('^[a-z]')", "metadata.name must begin with a letter: Services are named after it")]
[Cel(
    "!self.metadata.name.endsWith('-peers')",
    "metadata.name must not end in -peers: another cluster's headless Service could have that name"
)]
[Cel(
    "!self.metadata.name.matches('-[0-9]+-client$')",
    "metadata.name must not end in a number and -client: the Service of another cluster's member could have that name"
)]
public sealed record StoreCluster : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public const string ApiVersionText = "storecluster.io/v1beta1";
    public const string KindText = "StoreCluster";

    public string ApiVersion { get; set; } = ApiVersionText;

    public string Kind { get; set; } = KindText;

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("What is wanted. The operator never writes here.")]
    public StoreClusterSpec Spec { get; init; } = new();

    [Doc("What the operator saw last.")]
    public StoreClusterStatus? Status { get; init; }

    object? IHasStatus.Status => Status;

    /// <summary>What is wrong with a part of the spec that could not be read, and is missing here; null when all
    /// was.</summary>
    [JsonIgnore]
    public string? Flaw { get; init; }

    /// <summary>Bytes of the smallest volume that a member has; null when there is none, or nobody looked.</summary>
    [JsonIgnore]
    public decimal? SmallestVolume { get; init; }
}
