using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Network;

/// <summary>The namespaces that need access to members, other than those of clients.</summary>
/// <param name="Operator">The operator's own namespace.</param>
/// <param name="Monitoring">Namespaces that Prometheus is in; none means pods that are labelled as Prometheus, wherever
/// they are.</param>
public sealed record NetworkPolicyPeers(string Operator, IReadOnlyList<string> Monitoring);

/// <summary>Who reaches which port of the members. Everything else is closed: metrics and peers would otherwise be open
/// to every pod of the Kubernetes.</summary>
public static class MemberNetwork
{
    const string NamespaceName = "kubernetes.io/metadata.name";

    public static V1NetworkPolicy Build(ClusterView view, NetworkPolicyPeers peers)
    {
        var cluster = view.Cluster;
        var members = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) };
        return ChildObject.Complete(
            cluster,
            new V1NetworkPolicy
            {
                Metadata = new V1ObjectMeta { Name = Names.Network(cluster.Metadata.Name) },
                Spec = new V1NetworkPolicySpec
                {
                    PodSelector = members,
                    PolicyTypes = ["Ingress"],
                    Ingress =
                    [
                        // Agents talk to all members as clients do.
                        Rule([new V1NetworkPolicyPeer { PodSelector = members }], Ports.Peer, Ports.Client),
                        Rule(
                            [In(peers.Operator)],
                            [
                                Ports.Client,
                                // To observe which peer certificate a member presents.
                                Ports.Peer,
                                Ports.Metrics,
                                Ports.Agent,
                                Ports.AgentControl,
                            ]
                        ),
                        Rule(Monitoring(peers), Ports.Metrics, Ports.Agent),
                        Rule(Clients(view), Ports.Client),
                    ],
                },
            }
        );
    }

    /// <summary>Null is everybody.</summary>
    static List<V1NetworkPolicyPeer>? Clients(ClusterView view)
    {
        var spec = view.Spec;
        // That a password is wanted keeps nobody out before it is asked for.
        var proven =
            (spec.WantsAuth && view.Status.Auth?.RootSecretVersion is not null)
            || ClientModes.RequireCertificates(view);
        var isExposed = spec.Services is not { Client.Type: "ClusterIP", Members: null } && Exposure.IsAllowed(view);
        if (
            spec.Network.Clients == NetworkSpec.Everywhere
            || (spec.Network.Clients == NetworkSpec.Auto && (proven || isExposed))
        )
            return null;
        return
        [
            new V1NetworkPolicyPeer { PodSelector = new V1LabelSelector() },
            .. (spec.Network.ClientNamespaces ?? []).Select(one => In(one.Name)),
        ];
    }

    static List<V1NetworkPolicyPeer> Monitoring(NetworkPolicyPeers peers) =>
        peers.Monitoring.Count > 0
            ? [.. peers.Monitoring.Select(In)]
            :
            [
                new V1NetworkPolicyPeer
                {
                    NamespaceSelector = new V1LabelSelector(),
                    PodSelector = new V1LabelSelector
                    {
                        MatchLabels = new Dictionary<string, string> { ["app.kubernetes.io/name"] = "prometheus" },
                    },
                },
            ];

    static V1NetworkPolicyPeer In(string @namespace) =>
        new()
        {
            NamespaceSelector = new V1LabelSelector
            {
                MatchLabels = new Dictionary<string, string> { [NamespaceName] = @namespace },
            },
        };

    static V1NetworkPolicyIngressRule Rule(List<V1NetworkPolicyPeer>? from, params int[] ports) =>
        new()
        {
            FromProperty = from,
            Ports = [.. ports.Select(port => new V1NetworkPolicyPort { Port = port, Protocol = "TCP" })],
        };
}
