using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>The cluster's NetworkPolicies, and the peers that they allow.</summary>
public sealed record NetworkObservation : Observation.OfNetwork
{
    public IReadOnlyList<V1NetworkPolicy> Policies { get; init; } = [];

    /// <summary>
    /// The peers that a NetworkPolicy allows, or <c>null</c> if the operator does not manage NetworkPolicies.
    /// </summary>
    public NetworkPolicyPeers? Peers { get; init; }
}

public static class NetworkView
{
    extension(ClusterView view)
    {
        public NetworkObservation Network =>
            view.Observations.Network switch
            {
                NetworkObservation observed => observed,
                null => new(),
            };
    }
}
