using System.Collections.Frozen;

namespace Store.State.History;

/// <summary>A Kubernetes resource type, as identified by the storage keys of its objects.</summary>
/// <param name="Group">
/// The API group, which is empty for the core group. It is <c>null</c> for a built-in type that is newer than this
/// table, because the keys of built-in types do not contain the group.
/// </param>
/// <param name="Plural">The name in API paths, such as "deployments".</param>
/// <param name="Directory">
/// The part of the key after the prefix, such as "services/specs" or "example.com/things".
/// </param>
public sealed record KubernetesResource(string? Group, string Plural, string Directory, bool IsNamespaced)
{
    /// <summary>The directory of CustomResourceDefinitions.</summary>
    public const string Definitions = "apiextensions.k8s.io/customresourcedefinitions",
        ApiServices = "apiregistration.k8s.io/apiservices";

    /// <summary>
    /// Each row has a group, its namespaced types and its cluster-scoped types, as plural[=directory].
    /// </summary>
    static readonly (string Group, string Namespaced, string ClusterScoped)[] Table =
    [
        (
            "",
            "configmaps endpoints=services/endpoints events limitranges persistentvolumeclaims pods podtemplates"
                + " replicationcontrollers=controllers resourcequotas secrets serviceaccounts services=services/specs",
            "namespaces nodes=minions persistentvolumes masterleases peerserverleases ranges"
        ),
        (
            "admissionregistration.k8s.io",
            "",
            "mutatingadmissionpolicies mutatingadmissionpolicybindings mutatingwebhookconfigurations"
                + " validatingadmissionpolicies validatingadmissionpolicybindings validatingwebhookconfigurations"
        ),
        ("apiextensions.k8s.io", "", "customresourcedefinitions=apiextensions.k8s.io/customresourcedefinitions"),
        ("apiregistration.k8s.io", "", "apiservices=apiregistration.k8s.io/apiservices"),
        ("apps", "controllerrevisions daemonsets deployments replicasets statefulsets", ""),
        ("autoscaling", "horizontalpodautoscalers", ""),
        ("batch", "cronjobs jobs", ""),
        ("certificates.k8s.io", "podcertificaterequests", "certificatesigningrequests clustertrustbundles"),
        ("coordination.k8s.io", "leasecandidates leases", ""),
        ("discovery.k8s.io", "endpointslices", ""),
        ("flowcontrol.apiserver.k8s.io", "", "flowschemas prioritylevelconfigurations"),
        ("internal.apiserver.k8s.io", "", "storageversions"),
        ("networking.k8s.io", "ingresses=ingress networkpolicies", "ingressclasses ipaddresses servicecidrs"),
        ("node.k8s.io", "", "runtimeclasses"),
        ("policy", "poddisruptionbudgets", ""),
        ("rbac.authorization.k8s.io", "rolebindings roles", "clusterrolebindings clusterroles"),
        ("resource.k8s.io", "resourceclaims resourceclaimtemplates", "deviceclasses devicetaintrules resourceslices"),
        ("scheduling.k8s.io", "", "priorityclasses"),
        (
            "storage.k8s.io",
            "csistoragecapacities",
            "csidrivers csinodes storageclasses volumeattachments volumeattributesclasses"
        ),
        ("storagemigration.k8s.io", "", "storageversionmigrations"),
    ];

    /// <summary>The built-in types by <see cref="Directory"/>.</summary>
    public static FrozenDictionary<string, KubernetesResource> BuiltIn { get; } =
        Table
            .SelectMany(row =>
                Parse(row.Group, row.Namespaced, true).Concat(Parse(row.Group, row.ClusterScoped, false))
            )
            .ToFrozenDictionary(resource => resource.Directory, StringComparer.Ordinal);

    /// <summary>Whether a CustomResourceDefinition defines the type.</summary>
    public bool IsCustom => Group is not null && !BuiltIn.ContainsKey(Directory);

    /// <summary>Whether deleting an object deletes others that do not name it as their owner.</summary>
    public bool IsContainer => Directory is "namespaces" or Definitions;

    /// <summary>Whether every object of the type only records a past event or a current allocation.</summary>
    public bool IsRecord =>
        IsHeartbeat
        || Directory
            is "certificatesigningrequests"
                or "csistoragecapacities"
                or "ipaddresses"
                or "podcertificaterequests"
                or "resourceslices"
                or "storageversions"
                or "volumeattachments";

    /// <summary>
    /// Whether the objects describe transient runtime state. For example, an old pod refers to a node and an IP address
    /// that may have been reassigned. Kubernetes recreates these objects from their owners.
    /// </summary>
    public bool IsEphemeral =>
        IsRecord || Directory is "endpointslices" or "pods" or "replicasets" or "services/endpoints";

    /// <summary>
    /// Whether controllers delete these objects in normal operation, so that a deletion is not notable.
    /// </summary>
    public bool IsDeletedRoutinely => IsEphemeral || Directory is "controllerrevisions" or "jobs";

    /// <summary>Whether Kubernetes writes these objects continuously, without any action by a user.</summary>
    public bool IsHeartbeat =>
        Directory is "events" or "leasecandidates" or "leases" or "masterleases" or "peerserverleases" or "ranges";

    /// <summary>
    /// Whether updates count as heartbeats. Kubelets report the status of Nodes, and the index does not show which
    /// fields an update changed.
    /// </summary>
    public bool UpdatesAreHeartbeats => IsHeartbeat || this is { Group: "", Plural: "nodes" };

    /// <summary>Compares a kind with the plural of a built-in type. A custom type can have any kind.</summary>
    public bool MayHaveKind(string kind) =>
        IsCustom
        || new[] { kind, kind + "s", kind + "es", kind.TrimEnd('y') + "ies" }.Contains(
            Plural,
            StringComparer.OrdinalIgnoreCase
        );

    /// <summary>Returns the name that kubectl accepts, such as "secrets" or "deployments.apps".</summary>
    public override string ToString() => Group is { Length: > 0 } ? $"{Plural}.{Group}" : Plural;

    static IEnumerable<KubernetesResource> Parse(string group, string names, bool isNamespaced) =>
        names
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => name.Split('='))
            .Select(parts => new KubernetesResource(group, parts[0], parts[^1], isNamespaced));
}
