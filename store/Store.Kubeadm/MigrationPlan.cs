using System.Text.Json.Serialization;

namespace Store.Kubeadm;

/// <summary>A control plane node, identified by its etcd member.</summary>
sealed record ControlPlaneNode(string Name, string PeerUrl, string ClientUrl);

/// <summary>
/// Describes the unfinished migration of one node. The plan does not record progress, which
/// <see cref="NodeFiles.Stage"/> derives from the files themselves, so the two cannot disagree after a crash.
/// </summary>
/// <param name="Target">The server that the node runs when the migration is complete.</param>
/// <param name="Source">The server whose data the node had when the migration began.</param>
/// <param name="Manifest">The original static pod manifest.</param>
/// <param name="Nodes">
/// All nodes, sorted by name, except that a node with a shadow comes first. The first one copies the data, and the
/// others then join it.
/// </param>
/// <param name="Timestamp">The start time, as it appears in the names of the directories that are kept.</param>
/// <param name="Snapshot">The snapshot that replaces the data, or <c>null</c> if the current data is migrated.</param>
sealed record MigrationPlan(
    ServerKind Target,
    ServerKind Source,
    ServerImage EtcdImage,
    ServerImage StoreImage,
    string Manifest,
    IReadOnlyList<ControlPlaneNode> Nodes,
    string Timestamp,
    SnapshotPlan? Snapshot = null
)
{
    [JsonIgnore]
    public ServerImage TargetImage => Target == ServerKind.Etcd ? EtcdImage : StoreImage;

    [JsonIgnore]
    public ControlPlaneNode First => Nodes[0];

    /// <param name="image">The target's image, or <c>null</c> to keep the image that the plan has for it.</param>
    public MigrationPlan WithTarget(ServerKind target, ServerImage? image) =>
        target == ServerKind.Etcd
            ? this with
            {
                Target = target,
                EtcdImage = image ?? EtcdImage,
            }
            : this with
            {
                Target = target,
                StoreImage = image ?? StoreImage,
            };
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(MigrationPlan))]
[JsonSerializable(typeof(NodeRecord))]
[JsonSerializable(typeof(PreviousEtcd))]
sealed partial class KubeadmJson : JsonSerializerContext;
