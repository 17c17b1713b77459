using Operator.Api.Schema;

namespace Operator.Api;

public sealed record ServicesSpec
{
    [Doc("The Service that clients connect to. It has the same name as the StoreCluster.")]
    public ClientServiceSpec Client { get; init; } = new();

    [Doc(
        "Creates one Service per member. Each member advertises the address of its own Service. Use it for clients"
            + " outside Kubernetes that discover endpoints from the member list. If omitted, no per-member Services are"
            + " created."
    )]
    public MemberServicesSpec? Members { get; init; }

    [Doc(
        "Allows NodePort and LoadBalancer Services even if tls.client.mode is not Mutual and spec.auth is not set."
            + " Anyone who can reach such a Service can read and write all data."
    )]
    public bool AllowUnauthenticated { get; init; }
}

[Atomic]
public sealed record MemberServicesSpec
{
    public const string LoadBalancer = "LoadBalancer";

    [Doc("Type of the per-member Services. A member starts once its load balancer has an address.")]
    [Default(LoadBalancer)]
    [OneOf(LoadBalancer)]
    public string Type { get; init; } = LoadBalancer;

    [Doc("Annotations for the per-member Services, such as external-dns.alpha.kubernetes.io/ttl: \"60\".")]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }

    [Doc("Labels for the per-member Services, such as exposed: \"true\".")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}

[Cel(
    "!((has(self.loadBalancerSourceRanges) && self.loadBalancerSourceRanges.size() > 0) || has(self.loadBalancerClass))"
        + " || (has(self.type) && self.type == 'LoadBalancer')",
    "services.client.loadBalancerSourceRanges and loadBalancerClass require type: LoadBalancer"
)]
[Cel(
    "!has(self.externalTrafficPolicy) || (has(self.type) && self.type != 'ClusterIP')",
    "services.client.externalTrafficPolicy requires type: LoadBalancer or NodePort"
)]
public sealed record ClientServiceSpec
{
    public const string ClusterIp = "ClusterIP",
        NodePort = "NodePort",
        LoadBalancer = "LoadBalancer";

    [Doc("Type of the client Service.")]
    [Default(ClusterIp)]
    [OneOf(ClusterIp, NodePort, LoadBalancer)]
    public string Type { get; init; } = ClusterIp;

    [Doc("Additional annotations for the Service, such as example.com/internal: \"true\" for a cloud load balancer.")]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }

    [Doc("Additional labels for the Service, such as team: payments.")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Whether the Service is single-stack or dual-stack. If omitted, the Kubernetes default applies.")]
    [OneOf("SingleStack", "PreferDualStack", "RequireDualStack")]
    public string? IpFamilyPolicy { get; init; }

    [Doc(
        "Source ranges that the load balancer accepts, such as 10.0.0.0/8. If omitted, all sources are accepted. Pods"
            + " and nodes bypass the load balancer; use network.clients to restrict them."
    )]
    [Pattern(Patterns.Cidr, "10.0.0.0/8", MaxLength = 49)]
    public IReadOnlyList<string>? LoadBalancerSourceRanges { get; init; }

    [Doc(
        "The load balancer implementation, such as example.com/internal. If omitted, the cloud provider's default is"
            + " used. Kubernetes does not allow this field to change while type is LoadBalancer."
    )]
    [Pattern(LabelText.Name, "example.com/internal", MaxLength = 317)]
    public string? LoadBalancerClass { get; init; }

    [Doc(
        "If set to Local, client source addresses are preserved, and each node routes traffic only to members on that"
            + " node. Default: Cluster."
    )]
    [OneOf("Cluster", "Local")]
    public string? ExternalTrafficPolicy { get; init; }
}

[Cel(
    "!(has(self.labels) || has(self.intervalSeconds)) || (has(self.mode) && self.mode == 'PodMonitor')",
    "monitoring.labels and intervalSeconds apply only to a PodMonitor; set mode: PodMonitor, or remove them"
)]
public sealed record MonitoringSpec
{
    public const string Annotations = "Annotations",
        PodMonitor = "PodMonitor",
        None = "None";

    [Doc(
        "If set to Annotations, the operator adds the prometheus.io/scrape, prometheus.io/port and prometheus.io/path"
            + " annotations to the pods. If set to PodMonitor, it creates a PodMonitor for this cluster, which requires"
            + " the Prometheus Operator and the chart value rbac.podMonitors. None does neither."
    )]
    [Default(Annotations)]
    [OneOf(Annotations, PodMonitor, None)]
    public string Mode { get; init; } = Annotations;

    [Doc("Labels that Prometheus uses to select the PodMonitor, such as release: prometheus.")]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Scrape interval of the PodMonitor, in seconds. Default: 15.")]
    [Range(1, 3600)]
    public int? IntervalSeconds { get; init; }
}
