using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>Decides whether a tenant may move. Each check returns the obstacle, or <c>null</c>.</summary>
public static class MovePolicy
{
    /// <summary>
    /// Returns whether a cluster exchanges tenants with the clusters of a namespace. A target gets the source's root
    /// credentials, and a source defines users and server names at the target. The author of a StoreTenant can create a
    /// StoreCluster that runs any image, so both administrators must agree.
    /// </summary>
    public static bool Trusts(StoreCluster cluster, string @namespace) =>
        @namespace == cluster.Namespace() || cluster.Spec.Tenants?.MoveNamespaces?.Contains(@namespace) == true;

    /// <summary>Checks that both clusters allow the move. A running move is canceled if this check fails.</summary>
    internal static ConditionValue? CheckPermission(TenantView source, TenantView target) =>
        source.IsAllowed == false ? TenantPlanner.NotAllowed(source)
        : target.IsAllowed == false ? TenantPlanner.NotAllowed(target)
        : CheckTrust(source, target) ?? CheckTrust(target, source);

    /// <summary>Checks that both clusters could be observed, and that the target accepts the tenant.</summary>
    internal static ConditionValue? CheckClusters(TenantView source, TenantView target)
    {
        if ((CheckObserved(target) ?? TenantPolicy.CheckCluster(target.Cluster!) ?? source.Failure) is { } unmet)
            return unmet;
        if (source.Cluster is null)
            return ConditionValue.False(
                TenantReasons.ClusterNotFound,
                $"the tenant cannot move, because StoreCluster {source.ClusterRef} does not exist; recreate that"
                    + " cluster, or recreate this StoreTenant to start without its data"
            );
        // The copy has the source's limits, which differ from the spec if the source has rejected a change.
        var spec = source.Tenant.Spec;
        var excess = CheckLimits(LimitValues.Of(spec.Quota, spec.Limits)) ?? CheckLimits(source.Stored?.Limits);
        return (excess ?? (target.Stored is null ? TenantPolicy.CheckCount(target) : null)) is { } rejected
            ? rejected with
            {
                Message = $"StoreCluster {target.ClusterRef} rejects the tenant: {rejected.Message}",
            }
            : null;

        ConditionValue? CheckLimits(LimitValues? limits) =>
            TenantPolicy.CheckLimits(limits ?? new LimitValues(), target.Cluster!.Spec.Tenants, target.Defaults);
    }

    internal static ConditionValue? CheckObserved(TenantView view) =>
        view.Failure ?? (view.Cluster is null ? TenantPlanner.NotFound(view) : null);

    /// <summary>
    /// Checks that the target has no tenant with this name. A copy from this move or an earlier one may be replaced.
    /// </summary>
    internal static ConditionValue? CheckNoConflict(TenantView target) =>
        target switch
        {
            { Stored: { IsManaged: true, Phase: TenantPhase.Deleting } } => Waiting(
                $"waiting for StoreCluster {target.ClusterRef} to delete an earlier copy of the tenant"
            ),
            { Stored: not (null or { IsManaged: true, Phase: TenantPhase.Moved or TenantPhase.Receiving }) } =>
                ConditionValue.False(
                    TenantReasons.TenantConflict,
                    $"StoreCluster {target.ClusterRef} already has a tenant {target.Tenant.StoreName}; have its"
                        + " administrator delete that tenant, or revert spec.clusterRef"
                ),
            { CASecret: { } ca } when !TenantCA.IsOwn(target, ca) => TenantPlanner.OwnershipConflict(ca),
            _ => null,
        };

    /// <summary>Checks that the tenant is ready to be fenced. A restore takes precedence over a move.</summary>
    internal static ConditionValue? CheckIdle(TenantView source) =>
        source is { Stored: { IsManaged: true, Phase: TenantPhase.Active }, HasRestore: false }
            ? null
            : Waiting("the move is waiting for the tenant to be ready and for its restores to finish");

    internal static ConditionValue Describe(LinkProblem problem) =>
        problem.Kind switch
        {
            LinkProblemKind.InsufficientQuota => TooLarge(problem.Message),
            LinkProblemKind.OtherIdentity => Rejected(problem.Message),
            _ => Interrupted(problem.Message),
        };

    public static ConditionValue TooLarge(string detail) =>
        ConditionValue.False(
            TenantReasons.MoveQuotaExceeded,
            "the tenant does not fit into the target; raise spec.quota or the target's spec.server.quota, or revert"
                + $" spec.clusterRef ({detail})"
        );

    public static ConditionValue Rejected(string detail) =>
        ConditionValue.False(TenantReasons.MoveRejected, $"the move cannot continue: {detail}");

    public static ConditionValue Interrupted(string detail) =>
        ConditionValue.False(TenantReasons.MoveInterrupted, $"the move is being retried: {detail}");

    internal static ConditionValue Waiting(string message) => ConditionValue.False(TenantReasons.Moving, message);

    static ConditionValue? CheckTrust(TenantView view, TenantView other) =>
        view is { IsAllowed: true, Cluster: { } cluster } && !Trusts(cluster, other.ClusterRef.Namespace!)
            ? ConditionValue.False(
                TenantReasons.MoveNotAllowed,
                $"StoreCluster {view.ClusterRef} does not exchange tenants with namespace {other.ClusterRef.Namespace};"
                    + " have its administrator add that namespace to spec.tenants.moveNamespaces, or revert"
                    + " spec.clusterRef"
            )
            : null;
}
