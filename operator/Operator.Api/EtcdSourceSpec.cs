using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>A running etcd whose place the cluster takes.</summary>
public sealed record EtcdSourceSpec
{
    [Doc(
        "Client URLs of its members, such as https://etcd-0.etcd.shop.svc:2379. While one does not answer, the"
            + " next is asked."
    )]
    [ListSet]
    [Pattern($"^{Patterns.Origin}/?$", "https://etcd-0.etcd.shop.svc:2379", MaxLength = 300)]
    [Cel("size(self) > 0", "must list at least one client URL of etcd")]
    public required IReadOnlyList<string> Endpoints { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with what etcd wants to see: ca.crt, tls.crt and tls.key where it"
            + " speaks https, and etcd-root-password where authentication is on."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [Doc(
        "False copies etcd, follows its writes, and serves nobody. True has etcd take no more writes, copies"
            + " the rest, and serves. That takes seconds once Ready is True."
    )]
    public bool SwitchOver { get; init; }
}
