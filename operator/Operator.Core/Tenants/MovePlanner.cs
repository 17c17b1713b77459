using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;
using static Operator.Api.TenantMoveStatus;

namespace Operator.Core.Tenants;

/// <summary>Plans a tenant's move up to the switch. <see cref="MoveCleanup"/> plans what follows.</summary>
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
            (null, null) => new(),
            (null, { } target) => Start(view, target),
            (_, null) => MovePlan.Urgent(End(view, null, "removing an invalid status.move")),
            ({ Phase: Draining } move, { } source) => MoveCleanup.Drain(view, source, move),
            ({ Phase: Canceling } move, { } target) => MoveCleanup.Cancel(view, target, move),
            ({ } move, { } target) => Advance(view, target, move),
        };

    public static MoveStep.WriteStatus End(TenantView view, string? reason, string message) =>
        new(view.ClusterRef, Move: null, reason, message);

    static MovePlan Start(TenantView source, TenantView target)
    {
        if (source.Tenant.Metadata.DeletionTimestamp is not null)
            return new();
        if (source is { IsObserved: true, Stored: null })
            return MovePlan.Urgent(
                new MoveStep.WriteStatus(target.ClusterRef, null, null, "changing the cluster of a tenant without data")
            );
        var move = new TenantMoveStatus
        {
            Source = source.ClusterRef,
            Target = target.ClusterRef,
            Phase = Copying,
            PhaseStartedAt = source.ObservedAt,
        };
        // The stores may have switched over without this journal, for example if the status was restored from a backup.
        var obstacle = MovePolicy.CheckPermission(source, target)
            ?? MovePolicy.CheckClusters(source, target)
            ?? (
                HasSwitched(source, target, move)
                    ? null
                    : MovePolicy.CheckVacant(target) ?? MovePolicy.CheckIdle(source)
            );
        if (obstacle is { } unmet)
            return unmet;
        if (!source.Tenant.HasFinalizer(StoreTenant.Finalizer))
            return new TenantStep.SetFinalizer(true);
        var message = $"moving the tenant from StoreCluster {move.Source} to {move.Target}";
        return new MoveStep.WriteStatus(move.Source, move, "MoveStarted", message);
    }

    static MovePlan Advance(TenantView source, TenantView target, TenantMoveStatus move)
    {
        if (HasSwitched(source, target, move))
            return MovePlan.Urgent(CopyCA(source, target) ?? (TenantStep)Commit(move));
        if (FindCancellation(source, target, move) is { } cause)
        {
            var canceling = Enter(Canceling, source, move) with { Progress = null };
            var message = $"canceling the move to StoreCluster {move.Target}, because {cause}";
            return MovePlan.Urgent(new MoveStep.WriteStatus(move.Source, canceling, "MoveCanceling", message));
        }

        if ((MovePolicy.CheckClusters(source, target) ?? MovePolicy.CheckVacant(target)) is { } unmet)
            return unmet;
        if (target.Stored is not { Phase: TenantPhase.Receiving })
            return MovePolicy.CheckIdle(source) is { } busy ? busy : (MovePlan)new MoveStep.Follow();
        if (target.Link is not { } link)
            return SwitchingProgress(move);
        // The CA follows the tenant, so that every CA in a cluster's namespace counts toward its number of tenants.
        if (CopyCA(source, target) is { } copy)
            return copy;
        // The source's members, certificates or password may have changed since the link was created.
        if (link.Problem is { } problem)
            return new(new MoveStep.Follow(), MovePolicy.Describe(problem));
        return move.Phase == SwitchingOver ? Switch(source, link, move) : Prepare(source, target, link, move);
    }

    static MovePlan Prepare(TenantView source, TenantView target, LinkState link, TenantMoveStatus move)
    {
        if (link is not { Phase: LinkPhase.Following, Goal: LinkGoal.Follow })
            return MovePolicy.Waiting($"copying the tenant to StoreCluster {move.Target}");
        if (link.SwitchoverFailure is { Kind: LinkProblemKind.HashMismatch } mismatch)
            return MovePolicy.Rejected($"{mismatch.Message}. To do so, revert spec.clusterRef and change it again");
        if (link.Attempt != 0 && source.ObservedAt < move.PhaseStartedAt + RetryDelay)
            return MovePolicy.Interrupted(FailureOf(link));
        if (MovePolicy.CheckIdle(source) is { } busy)
            return busy;
        var switching = Enter(SwitchingOver, source, move) with
        {
            Operation = (long?)target.Stored!.Operation?.Id,
            PreviousAttempt = (long)link.Attempt,
        };
        return new MoveStep.WriteStatus(move.Source, switching, null, "preparing the switchover");
    }

    static MovePlan Switch(TenantView source, LinkState link, TenantMoveStatus move)
    {
        if (link.Goal != LinkGoal.Follow)
            return SwitchingProgress(move);
        return (long)link.Attempt == move.PreviousAttempt
            ? new MoveStep.SwitchOver()
            : new MoveStep.WriteStatus(move.Source, Enter(Copying, source, move), null, FailureOf(link));
    }

    /// <summary>
    /// Returns whether the target was promoted with all of the source's writes. The target is observed first, so a
    /// source that still serves the tenant has been unfenced since, and may have later writes.
    /// </summary>
    static bool HasSwitched(TenantView source, TenantView target, TenantMoveStatus move) =>
        target.Stored is { IsManaged: true, WasReceived: true } copy
        && (
            source.Stored is { IsManaged: true, Phase: TenantPhase.Moved }
            || (source.Stored is null && move.Phase == SwitchingOver && copy.IsCopyOf(move))
        );

    static string? FindCancellation(TenantView source, TenantView target, TenantMoveStatus move) =>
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

    static MoveStep.InOtherCluster? CopyCA(TenantView source, TenantView target) =>
        TenantCA.Copy(source, target) is { } write ? new MoveStep.InOtherCluster(write) : null;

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

    static TenantMoveStatus Enter(string phase, TenantView view, TenantMoveStatus move) =>
        move with
        {
            Phase = phase,
            PhaseStartedAt = view.ObservedAt,
        };

    static ConditionValue SwitchingProgress(TenantMoveStatus move) =>
        ConditionValue.False(Reason.SwitchingOver, $"switching over to StoreCluster {move.Target}");

    static string FailureOf(LinkState link) =>
        $"the switchover failed: {link.SwitchoverFailure?.Message ?? "it was canceled in the store"}";
}
