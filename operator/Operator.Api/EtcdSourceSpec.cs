using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>A running etcd cluster to migrate from.</summary>
public sealed record EtcdSourceSpec
{
    [Doc(
        "Client URLs of the etcd members, such as https://etcd-0.etcd.shop.svc:2379. If one does not respond, the next"
            + " is tried."
    )]
    [ListSet]
    [Pattern($"^{Patterns.Origin}/?$", "https://etcd-0.etcd.shop.svc:2379", MaxLength = 300)]
    [Cel("size(self) > 0", "must list at least one etcd client URL")]
    public required IReadOnlyList<string> Endpoints { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the etcd credentials: ca.crt, tls.crt and tls.key if etcd uses"
            + " TLS, and etcd-root-password if authentication is enabled."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [Doc(
        "While false, the cluster copies the data from etcd and replicates later writes, but does not serve clients."
            + " Setting it to true stops writes to etcd, copies the remaining changes, and starts serving. The"
            + " switchover takes seconds once Ready is True."
    )]
    public bool SwitchOver { get; init; }
}
