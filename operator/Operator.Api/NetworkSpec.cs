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
        "Managed keeps a NetworkPolicy: members alone reach the peers' port, the operator and Prometheus those"
            + " for metrics and backups, and clients the clients' port. None creates no NetworkPolicy."
    )]
    [Default(Managed)]
    [OneOf(Managed, None)]
    public string Policy { get; init; } = Managed;

    [Doc(
        "Who reaches the clients' port: pods of this namespace, or everybody. Auto is everybody where clients"
            + " have to prove who they are (tls.client in mode Mutual, or auth) or the Service is reached from"
            + " outside, and this namespace otherwise."
    )]
    [Default(Auto)]
    [OneOf(Auto, Namespace, Everywhere)]
    public string Clients { get; init; } = Auto;

    [Doc("More namespaces whose pods reach the clients' port, such as name: payments.")]
    [ListMap("name")]
    public IReadOnlyList<NamespaceReference>? ClientNamespaces { get; init; }
}

public sealed record NamespaceReference
{
    [Doc("Name of the namespace.")]
    [Pattern(Patterns.NamespaceName, "payments", MaxLength = 63)]
    public required string Name { get; init; }
}
