using k8s;
using k8s.Models;

namespace Operator.Core.Model;

public static class Names
{
    public const string FieldManager = "store-operator";

    /// <summary>The one headless Service that all members' StatefulSets share.</summary>
    public static string PeerService(string cluster) => $"{cluster}-peers";

    public static string ClientService(string cluster) => cluster;

    public static string Budget(string cluster) => cluster;

    public static string Network(string cluster) => cluster;

    public static string Monitor(string cluster) => cluster;

    internal static bool IsAddress(string name) =>
        Uri.CheckHostName(name) is UriHostNameType.IPv4 or UriHostNameType.IPv6;
}

public static class Ports
{
    public const int Client = 2379;
    public const int Peer = 2380;
    public const int Metrics = 2381;

    /// <summary>Of the backup agent: metrics, status and health. Before the store starts: of what copies an
    /// etcd.</summary>
    public const int Agent = 2385;

    /// <summary>Of the backup agent: what it may be asked to do, over mutual TLS.</summary>
    public const int AgentControl = 2386;

    public static V1ContainerPort OfContainer(string name, int port) =>
        new()
        {
            Name = name,
            ContainerPort = port,
            Protocol = "TCP",
        };

    /// <summary>Forwards to the container port of the same name.</summary>
    public static V1ServicePort OfService(string name, int port) =>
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
    /// <summary>On a StoreCluster: the name of a member to replace.</summary>
    public const string ReplaceMember = "storecluster.io/replace-member";

    /// <summary>On a StoreCluster: MEMBER@TERM. See <c>LeaderTransfer</c>.</summary>
    public const string TransferLeader = "storecluster.io/transfer-leader";

    /// <summary>Fingerprint of the object as it was last rendered.</summary>
    public const string Applied = "storecluster.io/applied";

    /// <summary>Fingerprint of the object as the API server stored it. See <see cref="Drift"/>.</summary>
    public const string Checksum = "storecluster.io/checksum";

    /// <summary>The labels and annotations that the operator sets, on the object or in its pod template.</summary>
    public const string ManagedKeys = "storecluster.io/managed-keys";

    /// <summary>On a StatefulSet: earlier revisions that need no restart. See <see cref="PodRevision"/>.</summary>
    public const string AcceptedRevisions = "storecluster.io/accepted-revisions";

    /// <summary>Requests a restart: on a StoreCluster, or in a pod template by kubectl rollout restart.</summary>
    public const string RestartedAt = "kubectl.kubernetes.io/restartedAt";

    /// <summary>On a pod: the StoreCluster's <see cref="RestartedAt"/> when the pod was created.</summary>
    public const string ClusterRestartedAt = "storecluster.io/restarted-at";

    /// <summary>The annotations of a StoreCluster that the operator reads.</summary>
    public static readonly IReadOnlyList<string> Requests =
    [
        ConfirmCARotation,
        ReplaceMember,
        RestartedAt,
        TransferLeader,
    ];

    /// <summary>On a StatefulSet: its <see cref="BootstrapKind"/>, in lower case.</summary>
    public const string BootstrapMode = "storecluster.io/bootstrap-mode";

    /// <summary>On a StatefulSet: the --initial-cluster of its mode.</summary>
    public const string InitialCluster = "storecluster.io/initial-cluster";

    /// <summary>On every object of a cluster: its token, from which a lost status is found again.</summary>
    public const string ClusterToken = "storecluster.io/cluster-token";

    /// <summary>On a StatefulSet and a volume claim, from the second epoch on: which one the token is of.</summary>
    public const string Epoch = "storecluster.io/epoch";

    /// <summary>On a volume claim or Secret: the labels (l:) and annotations (a:) that it has of
    /// spec.inheritedMetadata.</summary>
    public const string Inherited = "storecluster.io/inherited";

    /// <summary>On a volume claim: the store's id of the cluster, once it has formed.</summary>
    public const string ClusterId = "storecluster.io/cluster-id";

    /// <summary>On a StoreCluster: confirms that no client still depends on the client CA with this key ID.</summary>
    public const string ConfirmCARotation = "storecluster.io/confirm-ca-rotation";

    /// <summary>On a volume claim: names what the cluster began with; absent when it began empty.</summary>
    public const string Bootstrap = "storecluster.io/bootstrap";

    /// <summary>On a volume claim whose member was removed: Delete or Retain, or Repaired. Leaving while that is under
    /// way.</summary>
    public const string Removed = "storecluster.io/removed";

    /// <summary>On a Secret of certificates: when the operator wrote it last.</summary>
    public const string Changed = "storecluster.io/changed";

    /// <summary>On a pod: fingerprint of the certificates that its kubelet was last asked to bring.</summary>
    public const string Certificates = "storecluster.io/certificates";

    /// <summary>On a pod that copies an etcd: true when it is to take etcd's place.</summary>
    public const string SwitchOver = "storecluster.io/switch-over";

    /// <summary>On a pod: fingerprint of what it runs, the mode left out. A pod that differs from what is wanted has
    /// to be restarted.</summary>
    public const string Render = "storecluster.io/render";
}

/// <summary>The names of all objects that the operator may create for a cluster. Labels prove nothing, because any user
/// can set them.</summary>
public static class ReservedNames
{
    public static bool Contains(string cluster, string name) =>
        name == Names.ClientService(cluster)
        || name == Names.PeerService(cluster)
        || name == Names.Budget(cluster)
        || name == SecretNames.OperatorLogin(cluster)
        || name == SecretNames.AgentLogin(cluster)
        || name == SecretNames.Operator(cluster)
        || name == SecretNames.Applications(cluster)
        || TlsSides.All.Any(side => name == SecretNames.CA(cluster, side))
        || SecretNames.OwnerOf(cluster, name) is not null
        || MemberName.Parse(cluster, name) is not null
        || MemberName.OfPod(cluster, name) is not null
        || MemberName.OfClaim(cluster, name) is not null;
}

public static class Labels
{
    public const string Cluster = "storecluster.io/cluster";
    public const string Member = "storecluster.io/member";
    public const string ManagedBy = "app.kubernetes.io/managed-by";
    public const string Operator = "store-operator";
    public const string ManagedByOperator = $"{ManagedBy}={Operator}";

    public static Dictionary<string, string> OfCluster(string cluster) =>
        new()
        {
            ["app.kubernetes.io/name"] = "store",
            ["app.kubernetes.io/instance"] = cluster,
            [ManagedBy] = Operator,
            [Cluster] = cluster,
        };

    public static Dictionary<string, string> OfMember(MemberName member) =>
        new(OfCluster(member.Cluster)) { [Member] = member.ToString() };

    const string VeleroRestore = "velero.io/restore-name";

    /// <summary>Velero made it anew, with its spec and mostly without its status. What it asked for may have been done,
    /// or given up, long ago.</summary>
    public static bool IsRestoredByVelero(V1ObjectMeta metadata) => metadata.Labels?.ContainsKey(VeleroRestore) == true;

    /// <summary>What is read of the labels of such an object.</summary>
    public static readonly Dictionary<string, string> BroughtBack = new() { [VeleroRestore] = "" };

    /// <summary>Whether the operator finds the object as one of this cluster's.</summary>
    public static bool AreOn(V1ObjectMeta metadata, string cluster) =>
        metadata.Labels is { } labels
        && labels.TryGetValue(ManagedBy, out var manager)
        && manager == Operator
        && labels.TryGetValue(Cluster, out var owner)
        && owner == cluster;

    /// <summary>Without app.kubernetes.io/instance: a PVC may have no owner, and Argo CD would prune it.</summary>
    public static Dictionary<string, string> OfClaim(MemberName member) =>
        new()
        {
            [ManagedBy] = Operator,
            [Cluster] = member.Cluster,
            [Member] = member.ToString(),
        };

    /// <summary>A Secret that can outlive its StoreCluster omits the same labels as a PVC.</summary>
    public static Dictionary<string, string> OfSecret(string cluster, string secret) =>
        SecretRetention.Covers(cluster, secret)
            ? new() { [ManagedBy] = Operator, [Cluster] = cluster }
            : OfCluster(cluster);

    /// <summary>What selects every member's pod, and what a Service or a budget selects by.</summary>
    public static Dictionary<string, string> Selector(string cluster) => new() { [Cluster] = cluster };

    /// <summary>What carries it is deleted with the owner.</summary>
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
