using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>The cluster's replication state, and the state of its Secret.</summary>
/// <param name="State">The state, or <c>null</c> if no member reported it.</param>
public sealed record ReplicationObservation(ReplicationState? State) : Observation.OfReplication
{
    /// <summary>Why the Secret with the key is unusable, or <c>null</c> if it is usable.</summary>
    public Decision.Decline? SecretError { get; init; }
}

public static class ReplicationView
{
    extension(ClusterView view)
    {
        /// <summary>The cluster's role and links, or <c>null</c> if no member reported them.</summary>
        public ReplicationState? Replication =>
            view.Observations.Replication switch
            {
                ReplicationObservation observed => observed.State,
                null => null,
            };

        /// <inheritdoc cref="ReplicationObservation.SecretError"/>
        public Decision.Decline? ReplicationSecretError =>
            view.Observations.Replication switch
            {
                ReplicationObservation observed => observed.SecretError,
                null => null,
            };

        /// <summary>Whether the cluster is a standby without data, or a new one whose role is not known yet.</summary>
        public bool AwaitsData =>
            view.Replication is { } state
                ? state.Link?.Phase == LinkPhase.Copying
                : view.Spec is { Replication.Sites: not null } or { Shadow: not null } && !view.IsBootstrapped;

        /// <summary>What the cluster replicates from, for use in messages.</summary>
        public string SourceName => view.Spec.Shadow is null ? "the primary" : "etcd";

        /// <summary>
        /// Whether the operator may change users and tenants. Without an observation, the last known role applies.
        /// </summary>
        public bool IsPrimary =>
            !view.AwaitsData
            && (view.Replication is { } state ? state.Role == StoreRole.Primary : view.Cluster.IsPrimary);
    }
}

public static class ReplicationRole
{
    extension(StoreCluster cluster)
    {
        /// <summary>Whether the status shows a primary, or a cluster without replication.</summary>
        public bool IsPrimary => cluster.Status?.Replication is null or { Role: StandbyStatus.Primary };
    }
}
