using Operator.Api.Schema;

namespace Operator.Api;

public sealed record NetworkSpec
{
    public const string Auto = "Auto",
        Namespace = "Namespace",
        Everywhere = "Everywhere",
        Managed = "Managed",
        None = "None";

    [Doc(
        "If set to Managed, the operator maintains a NetworkPolicy that restricts the peer port to members, the metrics"
            + " and backup ports to the operator and Prometheus, and the client port to the allowed clients. None"
            + " creates no NetworkPolicy."
    )]
    [Default(Managed)]
    [OneOf(Managed, None)]
    public string Policy { get; init; } = Managed;

    [Doc(
        "Determines who can reach the client port: pods in this namespace (Namespace) or any source (Everywhere). Auto"
            + " selects Everywhere if clients must authenticate (tls.client.mode is Mutual, or spec.auth is set) or if"
            + " the Service is exposed outside Kubernetes. Otherwise, Auto selects Namespace."
    )]
    [Default(Auto)]
    [OneOf(Auto, Namespace, Everywhere)]
    public string Clients { get; init; } = Auto;

    [Doc(
        "Additional namespaces whose pods can reach the client port, such as name: payments. The namespaces in"
            + " spec.tenants.allowedNamespaces can always reach it."
    )]
    [ListMap("name")]
    public IReadOnlyList<NamespaceReference>? ClientNamespaces { get; init; }
}

public sealed record NamespaceReference
{
    [Doc("Name of the namespace.")]
    [Pattern(Patterns.NamespaceName, "payments", MaxLength = 63)]
    public required string Name { get; init; }
}
