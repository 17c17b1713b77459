using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Network;

/// <summary>
/// The namespaces from which the operator and Prometheus connect to members. Client namespaces are not included.
/// </summary>
/// <param name="Operator">The operator's own namespace.</param>
/// <param name="Monitoring">
/// The namespaces that Prometheus runs in. If the list is empty, pods with the Prometheus name label are allowed from
/// any namespace, unless the cluster has tenants.
/// </param>
public sealed record NetworkPolicyPeers(string Operator, IReadOnlyList<string> Monitoring);

/// <summary>
/// Builds the NetworkPolicy that controls access to each port of the members and denies all other ingress. Without it,
/// every pod in the Kubernetes cluster could reach the metrics and peer ports.
/// </summary>
public static class MemberNetworkPolicy
{
    const string NamespaceName = "kubernetes.io/metadata.name";

    /// <summary>The namespace into which kube-prometheus installs Prometheus.</summary>
    const string DefaultMonitoringNamespace = "monitoring";

    public static V1NetworkPolicy Build(ClusterView view, NetworkPolicyPeers peers)
    {
        var cluster = view.Cluster;
        var members = new V1LabelSelector { MatchLabels = Labels.Selector(cluster.Metadata.Name) };
        return ChildObject.Complete(
            cluster,
            new V1NetworkPolicy
            {
                Metadata = new V1ObjectMeta { Name = Names.NetworkPolicy(cluster.Metadata.Name) },
                Spec = new V1NetworkPolicySpec
                {
                    PodSelector = members,
                    PolicyTypes = ["Ingress"],
                    Ingress =
                    [
                        // Backup agents connect to the client port of every member.
                        Rule(
                            [new V1NetworkPolicyPeer { PodSelector = members }],
                            Ports.Peer,
                            Ports.Client,
                            Ports.Quiesced
                        ),
                        Rule(
                            [NamespacePeer(peers.Operator)],
                            [
                                Ports.Client,
                                // The operator connects to the peer port to check which certificate a member presents.
                                Ports.Peer,
                                Ports.Metrics,
                                Ports.Agent,
                                Ports.AgentControl,
                            ]
                        ),
                        Rule(Monitoring(view, peers), Ports.Metrics, Ports.Agent),
                        Rule(Clients(view), Ports.Client),
                        .. HasAgentPods(view)
                            ?
                            [
                                Rule(
                                    [new V1NetworkPolicyPeer { PodSelector = Agents(view) }],
                                    Ports.Client,
                                    Ports.Quiesced
                                ),
                            ]
                            : Array.Empty<V1NetworkPolicyIngressRule>(),
                    ],
                },
            }
        );
    }

    internal static bool HasAgentPods(ClusterView view) =>
        AgentPlacement.IsSeparate(view.Cluster) || view.SeparateAgents.Count > 0;

    /// <summary>Builds the policy for backup agents in their own pods, with the access that sidecars have.</summary>
    internal static V1NetworkPolicy BuildForAgents(ClusterView view, NetworkPolicyPeers peers) =>
        ChildObject.Complete(
            view.Cluster,
            new V1NetworkPolicy
            {
                Metadata = new V1ObjectMeta { Name = Names.AgentNetworkPolicy(view.Name) },
                Spec = new V1NetworkPolicySpec
                {
                    PodSelector = Agents(view),
                    PolicyTypes = ["Ingress"],
                    Ingress =
                    [
                        Rule([NamespacePeer(peers.Operator)], Ports.Agent, Ports.AgentControl),
                        Rule(Monitoring(view, peers), Ports.Agent),
                    ],
                },
            }
        );

    static V1LabelSelector Agents(ClusterView view) =>
        new() { MatchLabels = new Dictionary<string, string> { [Labels.AgentOf] = view.Name } };

    /// <summary>Returns the sources that may reach the client port, or <c>null</c> to allow all sources.</summary>
    static List<V1NetworkPolicyPeer>? Clients(ClusterView view)
    {
        var spec = view.Spec;
        // Setting spec.auth protects nothing until authentication is actually enabled.
        var requiresAuth =
            (spec.IsAuthRequested && view.Status.Auth?.RootSecretVersion is not null)
            || ClientModes.RequireCertificates(view);
        var isExposed = spec.Services is not { Client.Type: "ClusterIP", Members: null } && Exposure.IsAllowed(view);
        if (
            spec.Network.Clients == NetworkSpec.Everywhere
            || (spec.Network.Clients == NetworkSpec.Auto && (requiresAuth || isExposed))
        )
            return null;
        return
        [
            new V1NetworkPolicyPeer { PodSelector = new V1LabelSelector() },
            .. (spec.Network.ClientNamespaces ?? []).Select(one => NamespacePeer(one.Name)),
            // The members of a move's target connect to the source.
            .. (spec.Tenants?.MoveNamespaces ?? []).Select(NamespacePeer),
            .. Tenants(spec.Tenants?.AllowedNamespaces),
        ];
    }

    static IEnumerable<V1NetworkPolicyPeer> Tenants(AllowedNamespacesSpec? allowed)
    {
        foreach (var name in allowed?.Names ?? [])
            yield return NamespacePeer(name);
        if (allowed?.Selector is not { } selector)
            yield break;
        yield return new V1NetworkPolicyPeer
        {
            NamespaceSelector = new V1LabelSelector
            {
                MatchLabels = selector.MatchLabels?.ToDictionary(),
                MatchExpressions = selector
                    .MatchExpressions?.Select(requirement => new V1LabelSelectorRequirement
                    {
                        Key = requirement.Key,
                        OperatorProperty = requirement.Operator,
                        Values = requirement.Values?.ToList(),
                    })
                    .ToList(),
            },
        };
    }

    /// <summary>
    /// Returns the sources that may scrape the members. The metrics describe all tenants, and a tenant can give its
    /// pods any label. A cluster that serves other namespaces therefore does not accept the label from every namespace.
    /// </summary>
    static List<V1NetworkPolicyPeer> Monitoring(ClusterView view, NetworkPolicyPeers peers) =>
        peers.Monitoring.Count > 0 ? [.. peers.Monitoring.Select(NamespacePeer)]
        : view.Spec.Tenants is null ? [PrometheusIn(new V1LabelSelector())]
        : [PrometheusIn(null), PrometheusIn(NamespacePeer(DefaultMonitoringNamespace).NamespaceSelector)];

    /// <summary>Selects Prometheus pods in some namespaces, or in the cluster's namespace for <c>null</c>.</summary>
    static V1NetworkPolicyPeer PrometheusIn(V1LabelSelector? namespaces) =>
        new()
        {
            NamespaceSelector = namespaces,
            PodSelector = new V1LabelSelector
            {
                MatchLabels = new Dictionary<string, string> { ["app.kubernetes.io/name"] = "prometheus" },
            },
        };

    static V1NetworkPolicyPeer NamespacePeer(string @namespace) =>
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
