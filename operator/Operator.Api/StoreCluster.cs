using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// The desired and observed state of a replicated store. The CRD in crds/ is generated from this class.
/// </summary>
/// <remarks>
/// The short name is <c>store</c>, because StorageClass uses <c>sc</c> and the StorageCluster resources of other
/// projects use <c>stc</c>.
/// </remarks>
[Resource("storecluster.io", "v1beta1", "StoreCluster", "storeclusters", ShortNames = ["store"])]
[Doc(
    "StoreCluster is an etcd-compatible, Raft-replicated key-value store that the operator bootstraps, repairs and"
        + " scales."
)]
[Scale(".spec.replicas", ".status.replicas", ".status.selector")]
[PrinterColumn(
    "Ready",
    "string",
    ".status.conditions[?(@.type==\"Ready\")].status",
    Description = "Whether the cluster matches its spec"
)]
[PrinterColumn("Status", "string", ".status.phase", Description = "Current phase of the cluster")]
[PrinterColumn("Members", "integer", ".status.readyReplicas", Description = "Number of ready members")]
[PrinterColumn("Desired", "integer", ".spec.replicas", Description = "Desired number of members")]
[PrinterColumn("Leader", "string", ".status.leader", Description = "Name of the current leader")]
[PrinterColumn("Version", "string", ".status.version", Description = "Lowest StoreCluster version among the members")]
[PrinterColumn(
    "Reason",
    "string",
    ".status.conditions[0].reason",
    Description = "Reason of the Stalled, Reconciling or Ready condition"
)]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn(
    "Blocked",
    "string",
    ".status.blocked[0].reason",
    Description = "Reason why the operator cannot proceed",
    Priority = 1
)]
[PrinterColumn(
    "Backup",
    "string",
    ".status.conditions[?(@.type==\"BackupReady\")].status",
    Description = "Whether backups meet the recovery point objective",
    Priority = 1
)]
[PrinterColumn(
    "Lag",
    "integer",
    ".status.replication.lagSeconds",
    Description = "Replication lag of a standby or shadow in seconds",
    Priority = 1
)]
[PrinterColumn(
    "Verified",
    "integer",
    ".status.replication.verifiedRevision",
    Description = "Revision through which a standby or shadow is known to equal its source",
    Priority = 1
)]
[PrinterColumn(
    "Timeline",
    "integer",
    ".status.replication.shadow.timeline",
    Description = "Timeline of a shadow, which increases when etcd is restored",
    Priority = 1
)]
[PrinterColumn("Message", "string", ".status.conditions[0].message", Description = "Details", Priority = 1)]
[Cel(
    "size(self.metadata.name) <= 40",
    "metadata.name must be at most 40 characters, because pod and volume names are derived from it"
)]
[Cel("!self.metadata.name.contains('.')", "metadata.name must not contain a dot, because it is used in DNS labels")]
[Cel(
    "self.metadata.name.matches('^[a-z]')",
    "metadata.name must start with a letter, because Service names are derived from it"
)]
[Cel(
    "!self.metadata.name.endsWith('-peers')",
    "metadata.name must not end in -peers, because it could conflict with the headless Service of another cluster"
)]
[Cel(
    "!self.metadata.name.matches('-[0-9]+-client$')",
    "metadata.name must not end in a number followed by -client, because it could conflict with a member Service of"
        + " another cluster"
)]
public sealed record StoreCluster : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public const string ApiVersionText = "storecluster.io/v1beta1";
    public const string KindText = "StoreCluster";

    public string ApiVersion { get; set; } = ApiVersionText;

    public string Kind { get; set; } = KindText;

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("The desired state of the cluster. The operator never modifies it.")]
    public StoreClusterSpec Spec { get; init; } = new();

    [Doc("Most recently observed status of the cluster.")]
    public StoreClusterStatus? Status { get; init; }

    object? IHasStatus.Status => Status;

    /// <summary>
    /// The error that caused part of the spec to be omitted during decoding, or <c>null</c> if the whole spec was
    /// decoded.
    /// </summary>
    [JsonIgnore]
    public string? SpecDecodeError { get; init; }

    /// <summary>
    /// The size in bytes of the smallest member volume, or <c>null</c> if there are no volumes or they have not been
    /// observed.
    /// </summary>
    [JsonIgnore]
    public decimal? SmallestVolume { get; init; }
}
