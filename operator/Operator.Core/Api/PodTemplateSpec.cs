using System.Text.Json.Serialization;
using k8s.Models;

namespace Operator.Core;

/// <summary>The part of a PodTemplateSpec that a team's platform asks of every pod. What the operator itself sets (the
/// store's container, its probes, its arguments) cannot be changed here.</summary>
public sealed record PodTemplateSpec
{
    [JsonPropertyName("metadata")]
    [Doc("Labels and annotations of the pods.")]
    public PodMetadataSpec? Metadata { get; init; }

    [JsonPropertyName("spec")]
    [Doc("What the pods have beside the operator's own.")]
    public PodSpec? Spec { get; init; }
}

public sealed record PodMetadataSpec
{
    [JsonPropertyName("labels")]
    [Doc("More labels of the pods, such as team: payments. Labels of the operator's own cannot be overridden.")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [JsonPropertyName("annotations")]
    [Doc("More annotations of the pods, such as example.com/owner: payments.")]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}

public sealed record PodSpec
{
    /// <summary>Of the container that the store runs in.</summary>
    public const string Store = "store";

    [JsonPropertyName("nodeSelector")]
    [Doc("Labels that a member's node must have, such as disk: ssd.")]
    public IReadOnlyDictionary<string, string>? NodeSelector { get; init; }

    [JsonPropertyName("tolerations")]
    [Doc("Taints that members tolerate, such as key: dedicated and operator: Exists.")]
    public IReadOnlyList<V1Toleration>? Tolerations { get; init; }

    [JsonPropertyName("affinity")]
    [Doc("Which nodes members want or need. How they keep apart from one another is spec.spread.")]
    public AffinitySpec? Affinity { get; init; }

    [JsonPropertyName("priorityClassName")]
    [Doc("PriorityClass of the members' pods, such as databases.")]
    [Pattern(Patterns.ObjectName, "databases", MaxLength = 253)]
    public string? PriorityClassName { get; init; }

    [JsonPropertyName("schedulerName")]
    [Doc("Scheduler of the members' pods; Kubernetes' own when absent.")]
    [Pattern(Patterns.ObjectName, "volcano", MaxLength = 253)]
    public string? SchedulerName { get; init; }

    [JsonPropertyName("serviceAccountName")]
    [Doc("ServiceAccount of the pods. Its token is not mounted.")]
    [Pattern(Patterns.ObjectName, "payments", MaxLength = 253)]
    public string? ServiceAccountName { get; init; }

    [JsonPropertyName("imagePullSecrets")]
    [Doc("Secrets, in the same namespace, for pulling images, such as name: registry.")]
    [ListMap("name")]
    public IReadOnlyList<LocalReference>? ImagePullSecrets { get; init; }

    [JsonPropertyName("terminationGracePeriodSeconds")]
    [Doc("Time for a member to stop; 60 when absent.")]
    [Range(1, 3600)]
    public int? TerminationGracePeriodSeconds { get; init; }

    [JsonPropertyName("securityContext")]
    [Doc(
        "Users and groups that the pods run as. When it is there, those of the operator (1654) are not set:"
            + " with {} Kubernetes chooses them, as OpenShift does. Never root, and always with the runtime's"
            + " seccomp profile."
    )]
    public PodSecuritySpec? SecurityContext { get; init; }

    [JsonPropertyName("runtimeClassName")]
    [Doc("RuntimeClass of the pods, such as gvisor.")]
    [Pattern(Patterns.ObjectName, "gvisor", MaxLength = 253)]
    public string? RuntimeClassName { get; init; }

    [JsonPropertyName("dnsPolicy")]
    [Doc("Where the pods look names up; Kubernetes' ClusterFirst when absent. With None it is dnsConfig alone.")]
    [OneOf("ClusterFirst", "Default", "None")]
    public string? DnsPolicy { get; init; }

    [JsonPropertyName("dnsConfig")]
    [Doc("More of how the pods look names up. Members have to find one another by the names of Services.")]
    public PodDnsSpec? DnsConfig { get; init; }

    [JsonPropertyName("volumes")]
    [Doc(
        "More volumes, as in a pod, such as name: scratch and emptyDir: {}. data, tmp, switch-over,"
            + " etcd-credentials and names that begin with tls-, backup- or restore- are taken."
    )]
    [ListMap("name")]
    public IReadOnlyList<V1Volume>? Volumes { get; init; }

    [JsonPropertyName("initContainers")]
    [Doc(
        "Containers that run before the store starts, as in a pod, such as name: check and image:"
            + " registry.example/check:1. The same names are taken as in containers."
    )]
    [ListMap("name")]
    public IReadOnlyList<V1Container>? InitContainers { get; init; }

    [JsonPropertyName("containers")]
    [Doc(
        "The container named store is the store's own: its env and volumeMounts are added to what the operator"
            + " sets. Others run beside it, as in a pod, such as name: tail and image: registry.example/tail:1."
            + " The names backup-agent, migrate and restore are taken. To read the store's log"
            + " in one of them, set server.extraArgs to --log-outputs=stderr,/logs/store.log, make a volume logs with"
            + " emptyDir: {}, and give both containers volumeMounts with name: logs and mountPath: /logs. Others than"
            + " the store may only read there: give yours readOnly: true. The example storecluster-pods.yaml has it"
            + " whole."
    )]
    [ListMap("name")]
    public IReadOnlyList<V1Container>? Containers { get; init; }

    /// <summary>What is added to the store's container.</summary>
    [JsonIgnore]
    public V1Container? OfStore => Containers?.FirstOrDefault(container => container.Name == Store);

    [JsonIgnore]
    public IReadOnlyList<V1Container> Sidecars => [.. (Containers ?? []).Where(container => container.Name != Store)];
}

public sealed record PodSecuritySpec
{
    [JsonPropertyName("runAsUser")]
    [Doc("User id, such as 1000680000; Kubernetes' choice when absent.")]
    [Range(1, 4_294_967_294)]
    public long? RunAsUser { get; init; }

    [JsonPropertyName("runAsGroup")]
    [Doc("Group id, such as 1000680000; Kubernetes' choice when absent.")]
    [Range(1, 4_294_967_294)]
    public long? RunAsGroup { get; init; }

    [JsonPropertyName("fsGroup")]
    [Doc("Group that owns the volumes, such as 1000680000; Kubernetes' choice when absent.")]
    [Range(1, 4_294_967_294)]
    public long? FsGroup { get; init; }
}

public sealed record PodDnsSpec
{
    [JsonPropertyName("nameservers")]
    [Doc("Addresses of more name servers, such as 10.0.0.10.")]
    public IReadOnlyList<string>? Nameservers { get; init; }

    [JsonPropertyName("searches")]
    [Doc("More domains that short names are looked up in, such as corp.example.")]
    public IReadOnlyList<string>? Searches { get; init; }

    [JsonPropertyName("options")]
    [Doc("Options of the resolver, such as name: ndots and value: \"2\".")]
    [ListMap("name")]
    public IReadOnlyList<DnsOptionSpec>? Options { get; init; }
}

public sealed record DnsOptionSpec
{
    [JsonPropertyName("name")]
    [Doc("Its name, such as ndots.")]
    [Pattern("^[a-z][a-z0-9-]*$", "ndots", MaxLength = 63)]
    public required string Name { get; init; }

    [JsonPropertyName("value")]
    [Doc("Its value, such as \"2\"; absent where it has none.")]
    [Pattern("^[0-9A-Za-z.-]*$", "2", MaxLength = 63)]
    public string? Value { get; init; }
}

public sealed record AffinitySpec
{
    [JsonPropertyName("nodeAffinity")]
    [Doc("As in a pod.")]
    public V1NodeAffinity? NodeAffinity { get; init; }
}
