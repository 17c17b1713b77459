using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>Completes or cancels a move by removing the copy that does not serve the tenant.</summary>
/// <remarks>A complete copy is deleted only while the other cluster is observed to have the same data.</remarks>
static class MoveCleanup
{
    /// <summary>
    /// How long the source keeps the tenant after the Service has changed. It is twice the usual DNS TTL. During
    /// this period, the source makes a client with the old address reconnect. Afterward, it denies the client as an
    /// unknown user.
    /// </summary>
    static readonly TimeSpan DrainPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Plans the cleanup of the source after a tenant has moved.</summary>
    public static MovePlan Drain(TenantView target, TenantView source, TenantMoveStatus move)
    {
        if (source.IsGone)
            return Completed(target, move);
        if (target.Failure is { } unobserved)
            return unobserved;
        if (!HasData(target))
            return MovePlan.Urgent(Abandon(target, source));
        // Even a deleted StoreTenant needs this Secret, because the cluster identifies the users to revoke by it.
        if (target is { IsAllowed: true, CASecret: null })
            return TenantCA.Reconcile(target)!;
        if (target.Tenant.Metadata.DeletionTimestamp is null && target.IsAllowed == true)
        {
            if (move.PhaseStartedAt is null && TenantObjects.EnsureService(target) is null)
            {
                // The drain period starts once the Service points to the target.
                var draining = move with { PhaseStartedAt = target.ObservedAt };
                return new MoveStep.WriteStatus(move.Target, draining, Event: null, "waiting for clients to reconnect");
            }

            if (move.PhaseStartedAt is not { } startedAt || target.ObservedAt < startedAt + DrainPeriod)
                return MovePolicy.Waiting($"waiting for clients to disconnect from StoreCluster {move.Source}");
            // After a failover to a standby that lacks the tenant, the source would have the only copy.
            if (
                source.Stored?.Phase == TenantPhase.Moved
                && target.Cluster?.Status?.Replication?.Problem is { } problem
            )
                return MovePolicy.Waiting(
                    $"keeping the tenant's copy in StoreCluster {move.Source} until the standbys of {move.Target}"
                        + $" replicate again ({problem})"
                );
        }

        if (source.Failure is { } failure)
            return failure;
        return Remove(source, isObsolete: source.Stored?.Phase == TenantPhase.Moved) ?? Completed(target, move);
    }

    /// <summary>
    /// Plans the cancellation of a move. A canceled move is never committed, so it is safe to unfence the source.
    /// </summary>
    public static MovePlan Cancel(TenantView source, TenantView target, TenantMoveStatus move)
    {
        // The target normally unfences the source. If it cannot reach the source, the cancellation is forced, and the
        // operator unfences the source instead.
        if (target is { Stored.IsManaged: true, Link: { } link })
        {
            var isStuck = link is { Goal: LinkGoal.CancelMove, IsFencing: true, Problem: not null };
            if (link.Goal != LinkGoal.CancelMove || isStuck)
                return MovePlan.Urgent(new MoveStep.Cancel(Force: isStuck));
        }

        // If this move has not requested a switchover, a manual move has fenced the source, and the fence must stay.
        if (move.Operation is not null && source.Stored is { IsManaged: true, Phase: TenantPhase.Moved })
            return MovePlan.Urgent(new MoveStep.Unfence());
        if ((target.Failure ?? source.Failure) is { } failure)
            return failure;
        // Keep status.move. A deleted target could be recreated from its volumes and fence the source again.
        if (
            target.IsGone
            && source.Tenant is { Metadata.DeletionTimestamp: null } tenant
            && IsStillRequested(tenant, move)
        )
            return TenantPlanner.NotFound(target);
        if (target.Stored is { IsManaged: true, Phase: TenantPhase.Receiving })
            return Removing(target);
        var isPromoted = target.Stored is { WasReceived: true } copy && copy.IsCopyOf(move);
        if (isPromoted && !HasData(source))
            return Abandon(source, target);
        return Remove(target, isObsolete: isPromoted)
            ?? MovePlanner.Finish(source, "MoveCanceled", $"the move to StoreCluster {move.Target} was canceled");
    }

    static bool IsStillRequested(StoreTenant tenant, TenantMoveStatus move) => tenant.DesiredCluster == move.Target;

    /// <summary>
    /// Returns whether the cluster has the tenant's data. A switchover records an operation in both clusters, so a
    /// tenant without an operation was recreated empty after its cluster had lost the data.
    /// </summary>
    static bool HasData(TenantView view) =>
        view.Stored
            is {
                IsManaged: true,
                Operation: not null,
                Phase: TenantPhase.Active or TenantPhase.Restoring or TenantPhase.Importing
            };

    /// <summary>
    /// Removes the tenant's copy, user and CA from the other cluster. Returns <c>null</c> if nothing is left to remove.
    /// </summary>
    /// <param name="isObsolete">Whether the stored tenant is the move's copy. Any other tenant is kept.</param>
    static MovePlan? Remove(TenantView other, bool isObsolete)
    {
        if (other.Stored is { IsManaged: true, Phase: TenantPhase.Deleting })
            return Removing(other);
        if (other.Stored is { IsManaged: true } && isObsolete)
            return new MoveStep.InOtherCluster(new TenantStep.DeleteData());
        if (other.Stored is not null)
            return null;
        if (other.HasUnassignedUser)
            return new MoveStep.InOtherCluster(new TenantStep.DeleteUser(other.User));
        return other.CASecret is { Metadata.DeletionTimestamp: null } ca && TenantCA.IsOwn(other, ca)
            ? new MovePlan(new MoveStep.InOtherCluster(new TenantStep.Delete(ca)))
            : null;
    }

    static ConditionValue Removing(TenantView other) =>
        MovePolicy.Waiting($"deleting the tenant's copy in StoreCluster {other.ClusterRef}");

    static MoveStep.WriteStatus Completed(TenantView host, TenantMoveStatus move) =>
        MovePlanner.Finish(host, "MoveCompleted", $"the tenant has moved to StoreCluster {move.Target}");

    static MoveStep.WriteStatus Abandon(TenantView host, TenantView other) =>
        MovePlanner.Finish(
            host,
            MoveStep.WriteStatus.Abandoned,
            $"StoreCluster {host.ClusterRef} has lost the tenant, so its copy in {other.ClusterRef} is retained"
        );
}
