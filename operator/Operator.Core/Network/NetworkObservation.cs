using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>The cluster's NetworkPolicies, and the peers that they admit.</summary>
public sealed record NetworkObservation
{
    public IReadOnlyList<V1NetworkPolicy> Policies { get; init; } = [];

    /// <summary>Whom a NetworkPolicy lets in; null where the operator keeps none.</summary>
    public NetworkPolicyPeers? Peers { get; init; }
}

public static class NetworkView
{
    extension(ClusterView view)
    {
        public NetworkObservation Network => view.Observed<NetworkObservation>() ?? new();
    }
}
