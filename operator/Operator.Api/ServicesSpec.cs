using Operator.Api.Schema;

namespace Operator.Api;

public sealed record ServicesSpec
{
    [Doc("The Service that clients use; it has the StoreCluster's name.")]
    public ClientServiceSpec Client { get; init; } = new();

    [Doc(
        "A Service for each member, whose address the member advertises: for clients outside of Kubernetes"
            + " that follow the member list. None when absent."
    )]
    public MemberServicesSpec? Members { get; init; }

    [Doc(
        "Allow NodePort and LoadBalancer Services without tls.client.mode Mutual or auth. Anyone who reaches them"
            + " can read and write all data."
    )]
    public bool AllowUnauthenticated { get; init; }
}

[Atomic]
public sealed record MemberServicesSpec
{
    public const string LoadBalancer = "LoadBalancer";

    [Doc("How members are reached. A member starts when its load balancer has an address.")]
    [Default(LoadBalancer)]
    [OneOf(LoadBalancer)]
    public string Type { get; init; } = LoadBalancer;

    [Doc("Annotations of these Services, such as external-dns.alpha.kubernetes.io/ttl: \"60\".")]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }

    [Doc("Labels of these Services, such as exposed: \"true\".")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}

[Cel(
    "!((has(self.loadBalancerSourceRanges) && self.loadBalancerSourceRanges.size() > 0) || has(self.loadBalancerClass))"
        + " || (has(self.type) && self.type == 'LoadBalancer')",
    "services.client.loadBalancerSourceRanges and loadBalancerClass go with type: LoadBalancer"
)]
[Cel(
    "!has(self.externalTrafficPolicy) || (has(self.type) && self.type != 'ClusterIP')",
    "services.client.externalTrafficPolicy goes with type: LoadBalancer or NodePort"
)]
public sealed record ClientServiceSpec
{
    public const string ClusterIp = "ClusterIP",
        NodePort = "NodePort",
        LoadBalancer = "LoadBalancer";

    [Doc("How it is reached.")]
    [Default(ClusterIp)]
    [OneOf(ClusterIp, NodePort, LoadBalancer)]
    public string Type { get; init; } = ClusterIp;

    [Doc("More annotations, such as example.com/internal: \"true\" for a cloud's load balancer.")]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }

    [Doc("More labels, such as team: payments.")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Addresses of one or of both families; the cluster's default when absent.")]
    [OneOf("SingleStack", "PreferDualStack", "RequireDualStack")]
    public string? IpFamilyPolicy { get; init; }

    [Doc(
        "Addresses that the load balancer lets in, such as 10.0.0.0/8; all when absent. Pods and nodes reach"
            + " the members without it: see network.clients."
    )]
    [Pattern(Patterns.Cidr, "10.0.0.0/8", MaxLength = 49)]
    public IReadOnlyList<string>? LoadBalancerSourceRanges { get; init; }

    [Doc(
        "The load balancer implementation, such as example.com/internal; the cloud's default when absent. Kubernetes"
            + " does not allow it to change while type is LoadBalancer."
    )]
    [Pattern(LabelText.Name, "example.com/internal", MaxLength = 317)]
    public string? LoadBalancerClass { get; init; }

    [Doc(
        "Local keeps clients' addresses, and sends them only to members on the node that they came to; Cluster"
            + " when absent."
    )]
    [OneOf("Cluster", "Local")]
    public string? ExternalTrafficPolicy { get; init; }
}

[Cel(
    "!(has(self.labels) || has(self.intervalSeconds)) || (has(self.mode) && self.mode == 'PodMonitor')",
    "monitoring.labels and intervalSeconds are a PodMonitor's: write mode: PodMonitor, or leave them out"
)]
public sealed record MonitoringSpec
{
    public const string Annotations = "Annotations",
        PodMonitor = "PodMonitor",
        None = "None";

    [Doc(
        "Annotations puts prometheus.io/scrape, port and path onto pods. PodMonitor makes one for this"
            + " cluster, which needs the Prometheus operator and the chart's rbac.podMonitors. None does nothing."
    )]
    [Default(Annotations)]
    [OneOf(Annotations, PodMonitor, None)]
    public string Mode { get; init; } = Annotations;

    [Doc("Labels of the PodMonitor, by which a Prometheus selects it, such as release: prometheus.")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("How often the PodMonitor has members scraped; 15 when absent.")]
    [Range(1, 3600)]
    public int? IntervalSeconds { get; init; }
}
