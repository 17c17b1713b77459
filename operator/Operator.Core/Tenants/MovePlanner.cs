using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;
using static Operator.Api.TenantMoveStatus;

namespace Operator.Core.Tenants;

/// <summary>Plans a tenant's move up to its commit point. <see cref="MoveCleanup"/> plans the rest.</summary>
/// <remarks>
/// The commit point is the status write that changes status.clusterRef, not the promotion in the store. The Service
/// follows that field, so no client reaches the target earlier. Until then, the source has every acknowledged write,
/// and a move can be canceled without loss even if the target has been promoted or is unreachable.
/// </remarks>
static class MovePlanner
{
    /// <summary>The delay before a failed switchover is repeated, because each attempt may pause writes.</summary>
    static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    public static MovePlan Decide(TenantView view) =>
        (view.Tenant.Status?.Move, view.OtherClusterView) switch
        {
            (null, null) => MovePlan.None,
            (null, { } target) => Start(view, target),
            (_, null) => MovePlan.Urgent(Finish(view, reason: null, "removing an invalid status.move")),
            ({ Phase: Draining } move, { } source) => MoveCleanup.Drain(view, source, move),
            ({ Phase: Canceling } move, { } target) => MoveCleanup.Cancel(view, target, move),
            ({ } move, { } target) => Advance(view, target, move),
        };

    /// <summary>Returns the step that removes status.move and leaves the tenant in the view's cluster.</summary>
    public static MoveStep.WriteStatus Finish(TenantView view, string? reason, string message) =>
        new(view.ClusterRef, Move: null, reason, message);

    static MovePlan Start(TenantView source, TenantView target)
    {
        if (source.Tenant.Metadata.DeletionTimestamp is not null)
            return MovePlan.None;
        if (Takeover.Decide(source, target) is { } takeover)
            return takeover;
        if (source is { IsObserved: true, Stored: null })
            return MovePlan.Urgent(
                new MoveStep.WriteStatus(
                    target.ClusterRef,
                    Move: null,
                    Event: null,
                    "changing the cluster of a tenant without data"
                )
            );
        var move = new TenantMoveStatus
        {
            Source = source.ClusterRef,
            Target = target.ClusterRef,
            Phase = Copying,
            PhaseStartedAt = source.ObservedAt,
        };
        if ((MovePolicy.CheckPermission(source, target) ?? MovePolicy.CheckClusters(source, target)) is { } unmet)
            return unmet;
        // The stores may already have switched over, for example if the status was restored from a backup. The target
        // then has the tenant, and the move only needs to be committed.
        if (
            !HasSwitchedOver(source, target, move)
            && (MovePolicy.CheckNoConflict(target) ?? MovePolicy.CheckIdle(source)) is { } obstacle
        )
            return obstacle;
        if (!source.Tenant.HasFinalizer(StoreTenant.Finalizer))
            return new TenantStep.SetFinalizer(IsPresent: true);
        var message = $"moving the tenant from StoreCluster {move.Source} to {move.Target}";
        return new MoveStep.WriteStatus(move.Source, move, "MoveStarted", message);
    }

    static MovePlan Advance(TenantView source, TenantView target, TenantMoveStatus move)
    {
        if (HasSwitchedOver(source, target, move))
            return MovePlan.Urgent(Commit(move));
        if (FindCancellationCause(source, target, move) is { } cause)
        {
            var canceling = EnterPhase(Canceling, source, move) with { Progress = null };
            var message = $"canceling the move to StoreCluster {move.Target}, because {cause}";
            return MovePlan.Urgent(new MoveStep.WriteStatus(move.Source, canceling, "MoveCanceling", message));
        }

        if ((MovePolicy.CheckClusters(source, target) ?? MovePolicy.CheckNoConflict(target)) is { } unmet)
            return unmet;
        if (target.Stored is not { Phase: TenantPhase.Receiving })
            return MovePolicy.CheckIdle(source) is { } busy ? busy : (MovePlan)new MoveStep.Follow();
        if (target.Link is not { } link)
            return SwitchingProgress(move);
        // The source's members, certificates or password may have changed since the link was created.
        if (link.Problem is { } problem)
            return new MovePlan(new MoveStep.Follow(), MovePolicy.Describe(problem));
        return move.Phase == SwitchingOver
            ? AdvanceSwitchover(source, link, move)
            : StartSwitchover(source, target, link, move);
    }

    static MovePlan StartSwitchover(TenantView source, TenantView target, LinkState link, TenantMoveStatus move)
    {
        if (link is not { Phase: LinkPhase.Following, Goal: LinkGoal.Follow })
            return MovePolicy.Waiting($"copying the tenant to StoreCluster {move.Target}");
        if (link.SwitchoverFailure is { Kind: LinkProblemKind.HashMismatch } mismatch)
            return MovePolicy.Rejected($"{mismatch.Message}. To do so, revert spec.clusterRef and change it again");
        if (link.Attempt != 0 && source.ObservedAt < move.PhaseStartedAt + RetryDelay)
            return MovePolicy.Interrupted(DescribeFailure(link));
        if (MovePolicy.CheckIdle(source) is { } busy)
            return busy;
        var switching = EnterPhase(SwitchingOver, source, move) with
        {
            Operation = (long?)target.Stored!.Operation?.Id,
            PreviousAttempt = (long)link.Attempt,
        };
        return new MoveStep.WriteStatus(move.Source, switching, Event: null, "preparing the switchover");
    }

    static MovePlan AdvanceSwitchover(TenantView source, LinkState link, TenantMoveStatus move)
    {
        if (link.Goal != LinkGoal.Follow)
            return SwitchingProgress(move);
        // A new attempt number on a link that is following again means that the switchover failed.
        return (long)link.Attempt == move.PreviousAttempt
            ? new MoveStep.SwitchOver()
            : new MoveStep.WriteStatus(
                move.Source,
                EnterPhase(Copying, source, move),
                Event: null,
                DescribeFailure(link)
            );
    }

    /// <summary>
    /// Returns whether the target was promoted with all of the source's writes. The target is observed before
    /// the source. If the source still serves the tenant, it was therefore unfenced after the promotion, and may have
    /// later writes.
    /// </summary>
    static bool HasSwitchedOver(TenantView source, TenantView target, TenantMoveStatus move) =>
        target.Stored is { IsManaged: true, WasReceived: true } copy
        && (
            source.Stored is { IsManaged: true, Phase: TenantPhase.Moved }
            || (source.Stored is null && move.Phase == SwitchingOver && copy.IsCopyOf(move))
        );

    static string? FindCancellationCause(TenantView source, TenantView target, TenantMoveStatus move) =>
        source.Tenant.Metadata.DeletionTimestamp is not null ? "the StoreTenant is being deleted"
        : source.Tenant.DesiredCluster != move.Target ? "spec.clusterRef has changed"
        : MovePolicy.CheckPermission(source, target) is not null ? "a cluster no longer allows it"
        : target.IsGone ? "that cluster has been deleted"
        : target.Link?.Goal == LinkGoal.CancelMove || HasLostCopy(target, move) ? "it was interrupted in the store"
        : null;

    static bool HasLostCopy(TenantView target, TenantMoveStatus move) =>
        move.Operation is not null
        && target.IsObserved
        && !(target.Stored is { Phase: TenantPhase.Receiving } copy && copy.IsCopyOf(move));

    static MoveStep.WriteStatus Commit(TenantMoveStatus move) =>
        new(
            move.Target,
            move with
            {
                Phase = Draining,
                PhaseStartedAt = null,
                Progress = null,
            },
            "MoveSwitchedOver",
            $"StoreCluster {move.Target} has taken over the tenant from {move.Source}"
        );

    static TenantMoveStatus EnterPhase(string phase, TenantView view, TenantMoveStatus move) =>
        move with
        {
            Phase = phase,
            PhaseStartedAt = view.ObservedAt,
        };

    static ConditionValue SwitchingProgress(TenantMoveStatus move) =>
        ConditionValue.False(Reason.SwitchingOver, $"switching over to StoreCluster {move.Target}");

    static string DescribeFailure(LinkState link) =>
        $"the switchover failed: {link.SwitchoverFailure?.Message ?? "it was canceled in the store"}";
}
