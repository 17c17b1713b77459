using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>The cluster's replication state, and the state of the source that the spec declares.</summary>
/// <param name="State">The state, or <c>null</c> if no member reported it.</param>
public sealed record ReplicationObservation(ReplicationState? State)
{
    /// <summary>See <see cref="SourceCredentials.Version"/>. It is <c>null</c> if there is no usable source.</summary>
    public string? SourceVersion { get; init; }

    /// <summary>Why the Secrets of the source are unusable, or <c>null</c> if they are usable.</summary>
    public Decision.Decline? SourceError { get; init; }
}

public static class ReplicationView
{
    extension(ClusterView view)
    {
        /// <summary>The cluster's role and links, or <c>null</c> if no member reported them.</summary>
        public ReplicationState? Replication => view.Observed<ReplicationObservation>()?.State;

        /// <summary>
        /// Whether the cluster is meant to become a standby, but has no link yet. The store reports such a cluster as
        /// an empty primary.
        /// </summary>
        public bool AwaitsLink
        {
            get
            {
                if (view.Spec.Replication?.Source is null)
                    return false;
                if (view.Replication is { } state)
                    return state is { Role: StoreRole.Primary, Link: null, Revision: <= 1, Epoch: 0 };
                // No member has reported its role, so the status decides.
                return view.Status.Replication is { } status
                    ? status.Stage == StandbyReport.Pending
                    : !view.IsBootstrapped;
            }
        }

        /// <summary>
        /// Whether the operator may change users and tenants. Without an observation, the last known role applies.
        /// </summary>
        public bool IsPrimary =>
            !view.AwaitsLink
            && (view.Replication is { } state ? state.Role == StoreRole.Primary : view.Cluster.IsPrimary);
    }
}

public static class ReplicationRole
{
    extension(StoreCluster cluster)
    {
        /// <summary>Whether the status shows a primary, or a cluster without replication.</summary>
        public bool IsPrimary => cluster.Status?.Replication is null or { Role: StandbyStatus.Primary };

        /// <summary>
        /// Whether the backup agents cannot authenticate. Their user is replicated with the password of the other site,
        /// and can be changed only on the primary.
        /// </summary>
        public bool AreBackupsPaused => cluster.Spec.IsAuthRequested && !cluster.IsPrimary;
    }
}
