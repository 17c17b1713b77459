using System.Globalization;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

public static class Names
{
    public const string FieldManager = "store-operator";

    /// <summary>Returns the name of the headless Service that all members' StatefulSets share.</summary>
    public static string PeerService(string cluster) => $"{cluster}-peers";

    public static string ClientService(string cluster) => cluster;

    public static string DisruptionBudget(string cluster) => cluster;

    public static string NetworkPolicy(string cluster) => cluster;

    /// <summary>The dot keeps this name from being that of another cluster's policy.</summary>
    public static string AgentNetworkPolicy(string cluster) => $"{cluster}.backup";

    public static string PodMonitor(string cluster) => cluster;

    internal static bool IsAddress(string name) =>
        Uri.CheckHostName(name) is UriHostNameType.IPv4 or UriHostNameType.IPv6;
}

public static class Ports
{
    public const int Client = 2379;
    public const int Peer = 2380;
    public const int Metrics = 2381;

    /// <summary>The backup agent's port for metrics, status and health checks.</summary>
    public const int Agent = 2385;

    /// <summary>The backup agent's port for backup requests.</summary>
    public const int AgentControl = 2386;

    /// <summary>The client port of a quiesced member. No Service forwards to it, and only the agents use it.</summary>
    public const int Quiesced = 2387;

    public static V1ContainerPort ContainerPort(string name, int port) =>
        new()
        {
            Name = name,
            ContainerPort = port,
            Protocol = "TCP",
        };

    /// <summary>Creates a Service port that forwards to the container port of the same name.</summary>
    public static V1ServicePort ServicePort(string name, int port) =>
        new()
        {
            Name = name,
            Port = port,
            TargetPort = name,
            Protocol = "TCP",
        };
}

public static class Annotations
{
    /// <summary>The StoreCluster annotation that names a member to replace.</summary>
    public const string ReplaceMember = "storecluster.io/replace-member";

    /// <summary>
    /// The StoreCluster annotation that requests a leadership transfer, in the form MEMBER@TERM. See
    /// <c>LeaderTransfer</c>.
    /// </summary>
    public const string TransferLeader = "storecluster.io/transfer-leader";

    /// <summary>The annotation that contains the fingerprint of the object as it was last rendered.</summary>
    public const string AppliedHash = "storecluster.io/applied-hash";

    /// <summary>
    /// The annotation that contains the fingerprint of the object as the API server stored it. See <see cref="Drift"/>.
    /// </summary>
    public const string Checksum = "storecluster.io/checksum";

    /// <summary>
    /// The annotation that lists the keys of the labels and annotations that the operator manages, on either the object
    /// or its pod template.
    /// </summary>
    public const string ManagedKeys = "storecluster.io/managed-keys";

    /// <summary>
    /// The StatefulSet annotation that lists earlier template revisions that are still acceptable. Pods created from
    /// those revisions are not restarted. See <see cref="PodRevision"/>.
    /// </summary>
    public const string AcceptedRevisions = "storecluster.io/accepted-revisions";

    /// <summary>
    /// The annotation that requests a restart. It is set on a StoreCluster, or in a pod template by kubectl rollout
    /// restart.
    /// </summary>
    public const string RestartedAt = "kubectl.kubernetes.io/restartedAt";

    /// <summary>
    /// The pod annotation that records the StoreCluster's <see cref="RestartedAt"/> value at the time the pod was
    /// created.
    /// </summary>
    public const string ClusterRestartedAt = "storecluster.io/restarted-at";

    /// <summary>The annotations of a StoreCluster that the operator reads.</summary>
    public static readonly IReadOnlyList<string> Requests =
    [
        ConfirmCARotation,
        ReplaceMember,
        RestartedAt,
        TransferLeader,
    ];

    /// <summary>The StatefulSet annotation that contains its <see cref="BootstrapKind"/> in lowercase.</summary>
    public const string BootstrapMode = "storecluster.io/bootstrap-mode";

    /// <summary>The StatefulSet annotation that contains the --initial-cluster value of its bootstrap mode.</summary>
    public const string InitialCluster = "storecluster.io/initial-cluster";

    /// <summary>
    /// The annotation that contains the cluster token. Every object of a cluster has it, so that a lost status can be
    /// recovered.
    /// </summary>
    public const string ClusterToken = "storecluster.io/cluster-token";

    /// <summary>
    /// The StatefulSet and PVC annotation that contains the incarnation of the cluster token. It is absent in the first
    /// incarnation.
    /// </summary>
    public const string Incarnation = "storecluster.io/incarnation";

    /// <summary>
    /// The PVC and Secret annotation that lists the keys inherited from spec.inheritedMetadata. Label keys have the
    /// prefix "l:", and annotation keys have the prefix "a:".
    /// </summary>
    public const string Inherited = "storecluster.io/inherited";

    /// <summary>The PVC annotation that contains the store's cluster ID once the cluster is bootstrapped.</summary>
    public const string ClusterId = "storecluster.io/cluster-id";

    /// <summary>The PVC annotation that contains a revision that the cluster has reached.</summary>
    public const string RevisionHighWater = "storecluster.io/revision-high-water";

    /// <summary>The PVC annotation that contains a revision that the data must exceed before it is served.</summary>
    public const string RevisionFloor = "storecluster.io/revision-floor";

    /// <summary>
    /// The StoreCluster annotation with which a user confirms that clients no longer depend on a client CA. Its value
    /// is the key ID of that CA.
    /// </summary>
    public const string ConfirmCARotation = "storecluster.io/confirm-ca-rotation";

    /// <summary>
    /// The PVC annotation that identifies the bootstrap source. It is absent if the cluster started empty.
    /// </summary>
    public const string Bootstrap = "storecluster.io/bootstrap";

    /// <summary>
    /// The annotation on the PVC of a removed member. Its value is Leaving while the removal is in progress, and
    /// Delete, Retain or Repaired afterward.
    /// </summary>
    public const string Removed = "storecluster.io/removed";

    /// <summary>The annotation that names the StoreRestore whose backups a pod checks.</summary>
    public const string Restore = "storecluster.io/restore";

    /// <summary>The pod annotation that contains the start time of the attempt for which the pod is quiesced.</summary>
    public const string QuiescedAt = "storecluster.io/quiesced-at";

    /// <summary>Returns the value of <see cref="QuiescedAt"/>.</summary>
    public static string AttemptOf(QuiesceStatus quiesce) =>
        quiesce.StartedAt.ToString("u", CultureInfo.InvariantCulture);

    /// <summary>The annotation that contains the fingerprint of the spec of a pod that checks an image.</summary>
    public const string ImageCheck = "storecluster.io/image-check";

    /// <summary>The annotation that names the Secret from which the operator has copied a certificate.</summary>
    public const string CopyOf = "storecluster.io/copy-of";

    /// <summary>The annotation that records when the operator last wrote a certificate Secret.</summary>
    public const string UpdatedAt = "storecluster.io/updated-at";

    /// <summary>
    /// The pod annotation that contains the fingerprint of the certificates for which a kubelet sync was last
    /// triggered.
    /// </summary>
    public const string CertificatesHash = "storecluster.io/certificates-hash";

    /// <summary>
    /// The pod annotation that contains the fingerprint of the pod's template, excluding the bootstrap mode. A pod must
    /// be restarted if this value differs from the desired fingerprint.
    /// </summary>
    public const string TemplateHash = "storecluster.io/template-hash";
}

/// <summary>
/// The names of all objects that the operator may create for a cluster. Labels alone cannot identify these objects,
/// because any user can set labels.
/// </summary>
public static class ReservedNames
{
    public static bool Contains(string cluster, string name) =>
        name == Names.ClientService(cluster)
        || name == Names.PeerService(cluster)
        || name == Names.DisruptionBudget(cluster)
        || name == Names.AgentNetworkPolicy(cluster)
        || name == SecretNames.OperatorLogin(cluster)
        || name == SecretNames.AgentLogin(cluster)
        || SecretNames.WithoutIssuedSuffix(name) == SecretNames.Operator(cluster)
        || SecretNames.WithoutIssuedSuffix(name) == SecretNames.Applications(cluster)
        || name == SecretNames.DataStore(cluster)
        || TlsSides.All.Any(side => name == SecretNames.CA(cluster, side))
        || SecretNames.OwnerOf(cluster, name) is not null
        || MemberName.Parse(cluster, name) is not null
        || MemberName.FromPodName(cluster, name) is not null
        || MemberName.FromAgentName(cluster, name) is not null
        || MemberName.FromAgentPodName(cluster, name) is not null
        || MemberName.FromClaimName(cluster, name) is not null;
}

public static class Labels
{
    public const string Cluster = "storecluster.io/cluster";
    public const string Member = "storecluster.io/member";

    /// <summary>The pod label that is false while <c>Routing</c> keeps clients away from a member.</summary>
    public const string Routed = "storecluster.io/routed";

    /// <summary>The labels of a backup agent's own pod, with the names of its cluster and of its member.</summary>
    public const string AgentOf = "storecluster.io/agent-of",
        AgentOfMember = "storecluster.io/agent-of-member";

    public const string Instance = "app.kubernetes.io/instance";
    public const string ManagedBy = "app.kubernetes.io/managed-by";
    public const string Operator = "store-operator";
    public const string ManagedByOperator = $"{ManagedBy}={Operator}";

    public static Dictionary<string, string> ForCluster(string cluster) =>
        new()
        {
            ["app.kubernetes.io/name"] = "store",
            [Instance] = cluster,
            [ManagedBy] = Operator,
            [Cluster] = cluster,
        };

    public static Dictionary<string, string> ForMember(MemberName member) =>
        new(ForCluster(member.Cluster)) { [Member] = member.ToString() };

    /// <summary>
    /// Returns the labels of a backup agent's own pod. They omit <see cref="Cluster"/>, by which the Services, the
    /// PodDisruptionBudget and the scheduling constraints select members.
    /// </summary>
    public static Dictionary<string, string> ForAgent(MemberName member) =>
        new()
        {
            ["app.kubernetes.io/name"] = "store-backup-agent",
            [Instance] = member.Cluster,
            [ManagedBy] = Operator,
            [AgentOf] = member.Cluster,
            [AgentOfMember] = member.ToString(),
        };

    const string VeleroRestore = "velero.io/restore-name";

    /// <summary>
    /// Returns whether Velero recreated the object. Velero restores the spec but usually not the status, so the spec
    /// may request an operation that was completed or abandoned long ago.
    /// </summary>
    public static bool IsRestoredByVelero(V1ObjectMeta metadata) => metadata.Labels?.ContainsKey(VeleroRestore) == true;

    /// <summary>The only labels that the operator keeps when it reads an object that Velero restored.</summary>
    public static readonly Dictionary<string, string> VeleroMarker = new() { [VeleroRestore] = "" };

    /// <summary>Returns whether the object has the labels by which the operator finds this cluster's objects.</summary>
    public static bool MatchCluster(V1ObjectMeta metadata, string cluster) =>
        metadata.Labels is { } labels
        && labels.TryGetValue(ManagedBy, out var manager)
        && manager == Operator
        && labels.TryGetValue(Cluster, out var owner)
        && owner == cluster;

    /// <summary>
    /// Returns the labels of a PVC. They omit app.kubernetes.io/instance, because Argo CD would prune a PVC that has
    /// this label and no owner.
    /// </summary>
    public static Dictionary<string, string> ForClaim(MemberName member) =>
        new()
        {
            [ManagedBy] = Operator,
            [Cluster] = member.Cluster,
            [Member] = member.ToString(),
        };

    /// <summary>
    /// Returns the labels of a Secret. A Secret that can outlive its StoreCluster omits the same labels that are
    /// omitted from PVCs.
    /// </summary>
    public static Dictionary<string, string> ForSecret(string cluster, string secret) =>
        SecretRetention.Covers(cluster, secret)
            ? new() { [ManagedBy] = Operator, [Cluster] = cluster }
            : ForCluster(cluster);

    /// <summary>
    /// Returns the selector that matches all member pods, for use in Services and the PodDisruptionBudget.
    /// </summary>
    public static Dictionary<string, string> Selector(string cluster) => new() { [Cluster] = cluster };

    /// <summary>
    /// Returns a controller reference, which causes an object to be garbage collected with its owner.
    /// </summary>
    public static V1OwnerReference Owner(IKubernetesObject<V1ObjectMeta> owner) =>
        new()
        {
            ApiVersion = owner.ApiVersion,
            Kind = owner.Kind,
            Name = owner.Metadata.Name,
            Uid = owner.Metadata.Uid,
            Controller = true,
            BlockOwnerDeletion = true,
        };
}
