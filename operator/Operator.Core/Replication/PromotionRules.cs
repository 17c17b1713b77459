using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Carries out spec.replication.promotion or spec.shadow.switchOver, at most once.</summary>
/// <remarks>
/// Two checks keep an old request from promoting the cluster at an unexpected time:
/// 1. A request applies only in the epoch before the one that it names. This holds even if the status is lost.
/// 2. A request that is completed or does not apply is marked as such in the journal. A failover that was requested
///    on the primary by mistake would otherwise run as soon as the other cluster has fenced it.
/// </remarks>
static class PromotionRules
{
    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Replication is not { } state)
            return null;
        var request = RequestOf(view, state);
        var record = view.Status.Promotion;
        if (record is not null && record.Epoch != request?.Epoch)
        {
            // The recorded request has been removed from the spec, or replaced.
            if (record.Phase == PromotionStatus.Started && state.Link?.Goal == LinkGoal.SwitchOver)
                return new CancelSwitchover();
            return new RecordPromotion(Promotion: null);
        }

        if (view.Spec.Shadow is { SwitchOver: false } && state.Role == StoreRole.Primary)
            return new Decision.Decline(
                ReplicationReasons.ReplicationBlocked,
                "the cluster has replaced etcd and cannot follow it again; remove spec.shadow"
            );
        if (request is null || record?.Phase == PromotionStatus.Completed)
            return null;
        var phase = record?.Mode == request.Mode ? record.Phase : null;
        if (phase == PromotionStatus.Rejected)
            return Rejection(request, state);
        if (FindUnmetPrecondition(view, request, state) is { } precondition)
            return new Decision.Decline(
                ReplicationReasons.PromotionPending,
                $"the promotion waits until {precondition}"
            );
        var next = PhaseOf(request, state, wasStarted: record?.Phase == PromotionStatus.Started);
        if (next == phase)
            return Promote(record!, state);
        return new RecordPromotion(
            new PromotionStatus
            {
                Epoch = request.Epoch,
                Mode = request.Mode,
                Phase = next,
                AfterAttempt = (long)(state.Link?.Attempt ?? 0),
            }
        );
    }

    /// <summary>
    /// A shadow's request ends with its switchover, because the cluster never follows etcd again. It does not outlast
    /// an invalid edit either, which may have removed spec.shadow to withdraw it.
    /// </summary>
    static PromotionSpec? RequestOf(ClusterView view, ReplicationState state) =>
        state.Shadow is not null && view is { Spec.Shadow.SwitchOver: true, SpecError: null }
            ? new PromotionSpec { Epoch = state.Epoch + 1 }
            : view.Spec.Replication?.Promotion;

    /// <summary>
    /// Returns what the promotion must wait for, or <c>null</c> if it can proceed. The cluster must have data to serve,
    /// and must know the current epoch.
    /// </summary>
    static string? FindUnmetPrecondition(ClusterView view, PromotionSpec request, ReplicationState state)
    {
        if (view.AwaitsData)
            return $"the cluster has copied {view.SourceName}";
        var isFailoverToNextEpoch = request.Mode == PromotionSpec.Failover && request.Epoch == state.Epoch + 1;
        if (
            state.Role is StoreRole.Fenced or StoreRole.Waiting
            && request.Epoch > state.Epoch
            && !isFailoverToNextEpoch
        )
            return state.Shadow is null ? "this cluster follows the current primary" : "the shadow follows etcd again";
        return null;
    }

    /// <summary>A primary that waits for its sites is resumed, which starts no epoch.</summary>
    static bool IsPrimary(ReplicationState state) => state is { Role: StoreRole.Primary } or { WaitId: not null };

    static string PhaseOf(PromotionSpec request, ReplicationState state, bool wasStarted)
    {
        var isPrimary = IsPrimary(state);
        if (request.Epoch == state.Epoch + 1 && !isPrimary)
            return PromotionStatus.Started;
        if (request.Epoch <= state.Epoch && (wasStarted || isPrimary))
            return PromotionStatus.Completed;
        return PromotionStatus.Rejected;
    }

    /// <summary>
    /// Requests the promotion or reports its progress. A failed switchover is not repeated, because each attempt pauses
    /// the primary's writes.
    /// </summary>
    static Decision? Promote(PromotionStatus record, ReplicationState state)
    {
        var link = state.Link;
        var allowsFailover = record.Mode == PromotionSpec.Failover;
        if (state.Shadow is not null && ShadowCondition.Problem(state) is { } blocker)
            return new Decision.Decline(blocker.Reason, $"the switchover is blocked: {blocker.Message}");
        if (link?.Problem is { } problem)
            return allowsFailover
                ? new PromoteStandby(AllowsFailover: true)
                : new Decision.Decline(
                    ReplicationReadyCondition.ReasonOf(problem),
                    $"the switchover is blocked: {problem.Message}. If the primary is lost, isolate it and set"
                        + " spec.replication.promotion.mode to Failover"
                );
        if (link is { Goal: not LinkGoal.Follow })
            return new Decision.Decline(Reason.SwitchingOver, "the switchover is in progress");
        var field = state.Shadow is null ? "spec.replication.promotion" : "spec.shadow.switchOver";
        return (long)(link?.Attempt ?? 0) > record.AfterAttempt
            ? new Decision.Decline(
                ReplicationReasons.SwitchoverFailed,
                $"the switchover was canceled: {link!.SwitchoverFailure?.Message ?? "a user canceled it"}. To try"
                    + $" again, remove {field}, wait until this message is gone, and add the field again"
            )
            : new PromoteStandby(allowsFailover);
    }

    static Decision.Decline Rejection(PromotionSpec request, ReplicationState state) =>
        new(
            ReplicationReasons.PromotionRejected,
            $"the promotion to epoch {request.Epoch} was rejected, because the cluster was not a standby in epoch"
                + $" {request.Epoch - 1}; remove spec.replication.promotion"
                + (IsPrimary(state) ? "" : $", and then request epoch {state.Epoch + 1} to promote it")
        );
}
