using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>Ends a move by removing the copy that does not serve the tenant.</summary>
/// <remarks>A complete copy is deleted only while the other cluster is observed to have the same data.</remarks>
static class MoveCleanup
{
    /// <summary>
    /// How long the source keeps the tenant after the Service has changed. It is twice the usual DNS TTL. Until then,
    /// a client with the old address is made to reconnect, instead of being denied as an unknown user.
    /// </summary>
    static readonly TimeSpan DrainPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Plans the time after the switch, in which <paramref name="host"/> is the target.</summary>
    public static MovePlan Drain(TenantView host, TenantView source, TenantMoveStatus move)
    {
        if (source.IsGone)
            return Completed(host, move);
        if (host.Failure is { } unobserved)
            return unobserved;
        if (!HasData(host))
            return MovePlan.Urgent(Abandon(host, source));
        if (host.Tenant.Metadata.DeletionTimestamp is null && host.IsAllowed == true)
        {
            if (move.PhaseStartedAt is null && TenantObjects.EnsureService(host) is null)
                return new MoveStep.WriteStatus(
                    move.Target,
                    move with
                    {
                        PhaseStartedAt = host.ObservedAt,
                    },
                    null,
                    "waiting for clients to reconnect"
                );
            if (!(host.ObservedAt >= move.PhaseStartedAt + DrainPeriod))
                return MovePolicy.Waiting($"waiting for clients to disconnect from StoreCluster {move.Source}");
        }

        return source.Failure is { } failure
            ? failure
            : Remove(source, source.Stored?.Phase == TenantPhase.Moved) ?? Completed(host, move);
    }

    /// <summary>Plans a cancellation. It never turns into a switch, so lifting the source's fence is safe.</summary>
    public static MovePlan Cancel(TenantView source, TenantView target, TenantMoveStatus move)
    {
        // A target that cannot reach the source would wait forever to lift the fence, so the operator lifts it.
        if (target is { Stored.IsManaged: true, Link: { } link })
        {
            var isStuck = link is { Goal: LinkGoal.CancelMove, IsFencing: true, Problem: not null };
            if (link.Goal != LinkGoal.CancelMove || isStuck)
                return MovePlan.Urgent(new MoveStep.Cancel(isStuck));
        }

        // Without a requested switchover, the fence belongs to a move that the operator does not manage.
        if (move.Operation is not null && source.Stored is { IsManaged: true, Phase: TenantPhase.Moved })
            return MovePlan.Urgent(new MoveStep.Unfence());
        if ((target.Failure ?? source.Failure) is { } failure)
            return failure;
        // The journal is kept, because the cluster could return from its volumes and fence the source again.
        if (target.IsGone && source.Tenant is { Metadata.DeletionTimestamp: null } tenant && IsWanted(tenant, move))
            return TenantPlanner.NotFound(target);
        if (target.Stored is { IsManaged: true, Phase: TenantPhase.Receiving })
            return Removing(target);
        var isPromoted = target.Stored is { WasReceived: true } copy && copy.IsCopyOf(move);
        if (isPromoted && !HasData(source))
            return Abandon(source, target);
        return Remove(target, isPromoted)
            ?? MovePlanner.End(source, "MoveCanceled", $"the move to StoreCluster {move.Target} was canceled");
    }

    static bool IsWanted(StoreTenant tenant, TenantMoveStatus move) => tenant.DesiredCluster == move.Target;

    /// <summary>
    /// A switchover leaves an operation on both sides. A tenant without one was recreated empty after its cluster had
    /// lost the data.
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
        MovePlanner.End(host, "MoveCompleted", $"the tenant has moved to StoreCluster {move.Target}");

    static MoveStep.WriteStatus Abandon(TenantView host, TenantView other) =>
        MovePlanner.End(
            host,
            MoveStep.WriteStatus.Abandoned,
            $"StoreCluster {host.ClusterRef} has lost the tenant, so its copy in {other.ClusterRef} is retained"
        );
}
