using System.Collections.Concurrent;
using System.Security.Cryptography;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Executors;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Controller.Metrics;
using Operator.Controller.Observers;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Status;
using Operator.Core.Upgrade;

namespace Operator.Controller.Controllers;

/// <summary>
/// Reconciles a StoreCluster. Each reconcile observes and diagnoses the cluster, plans a step, writes the status, and
/// executes the step. It makes at most one change, and the next reconcile observes the result.
/// </summary>
sealed partial class StoreClusterController(
    Observer observer,
    CacheRefresher refresher,
    Executor executor,
    StatusWriter statuses,
    RevisionWriter revisions,
    LoginTokens tokens,
    EventRecorder events,
    ClusterMetrics metrics,
    RolloutLimiter rollouts,
    string? installation,
    ILogger log
) : IReconciler<StoreCluster>
{
    /// <summary>
    /// The requeue interval while the cluster is changing. Pod changes trigger a reconcile through watches, but members
    /// have to be polled.
    /// </summary>
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The requeue interval in the steady state. It bounds the time to detect an unresponsive member.
    /// </summary>
    static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    static readonly TimeSpan ReportErrorAfter = TimeSpan.FromSeconds(10);

    /// <summary>The error of each cluster's last step, and the time at which that error first occurred.</summary>
    readonly ConcurrentDictionary<ObjectKey, (string Message, DateTime Since)> errors = new();

    /// <summary>The last successful step of each cluster.</summary>
    readonly ConcurrentDictionary<ObjectKey, string> lastSteps = new();

    /// <summary>The rejected steps that do not block other steps.</summary>
    readonly RejectedSteps rejected = new();

    public async Task<Result> ReconcileAsync(StoreCluster entity, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(entity);
        var (diagnosis, plan) = await PlanAsync(entity, cancellation);
        ReconcileError? unconfirmed = null;
        if (IsDisruptive(plan.Step ?? plan.Retry))
        {
            (var freshness, unconfirmed) = await refresher.RefreshAsync(diagnosis.View, cancellation);
            if (freshness == Freshness.ClusterChanged)
                return Result.After(PollInterval);
            // The second plan is not checked again, because an object that changes constantly would block every repair.
            if (freshness == Freshness.MembersChanged)
                (diagnosis, plan) = await PlanAsync(entity, cancellation);
        }

        var view = diagnosis.View;
        if (plan is not { Step: null, Blocked.Count: 0 })
            observer.Invalidate(key);
        var step = plan.Step is MintToken mint ? new RecordToken(mint.Recovered ?? NewToken(), mint) : plan.Step;
        if (step is not null)
            LogStep(key, plan.Rule, Describe(step));

        // The status is written first, so that users see the observed state even if the step fails.
        var status = StatusReport.Build(diagnosis, plan, PersistentError(key, view.ObservedAt));
        if (step is Step.Journal journal)
            status = journal.Record(status, view.ObservedAt);
        await revisions.StoreAsync(view, status, cancellation);
        if (await statuses.WriteAsync(entity, status, cancellation) is { } unwritten)
            return unwritten;
        await revisions.PruneAsync(view, status, cancellation);
        RecordMetrics(key, diagnosis, plan);
        if (step is Step.Journal)
        {
            RecordMetrics(entity.Status?.Operation, status.Operation, view.ObservedAt);
            CertificateEvents.Record(events, entity, step);
            errors.TryRemove(key, out _);
            return Result.Soon;
        }

        var isNext = rollouts.Update(
            key,
            isWaiting: plan.Blocked.Any(blocked => blocked.Reason == Reason.RolloutThrottled),
            isDone: step is null
                && !view.IsImagePending
                && diagnosis.Members.All(member => member is { Outdated: false, Ready: true })
        );
        if (isNext && step is null)
            return Result.Soon;
        if (step is not null)
            return RecordStep(entity, view, plan, step, await ExecuteAsync(step));
        return plan.Retry is { } again && RecordRetry(key, view, again, await ExecuteAsync(again))
            ? Result.Soon
            : Requeue(key, diagnosis, plan);

        async Task<ReconcileError?> ExecuteAsync(Step next)
        {
            var error = unconfirmed ?? await executor.ExecuteAsync(view, next, cancellation);
            OperatorMetrics.Steps.Increment(next.GetType().Name, error is null ? "success" : "error");
            return error;
        }
    }

    public void Forget(ObjectKey key)
    {
        errors.TryRemove(key, out _);
        lastSteps.TryRemove(key, out _);
        rejected.Forget(key);
        metrics.Forget(key);
        tokens.ForgetAll(key);
        observer.Forget(key);
        rollouts.Forget(key);
    }

    async Task<(Diagnosis, Plan)> PlanAsync(StoreCluster entity, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(entity);
        var observed = await observer.ObserveAsync(entity, () => rollouts.HasSlot(key), cancellation);
        var view = observed with { Operator = installation, RejectedSteps = rejected.Recent(key, observed.ObservedAt) };
        var diagnosis = Planner.Diagnose(view);
        return (diagnosis, Planner.Decide(diagnosis));
    }

    /// <summary>Records the outcome of a step, and returns the result of the reconcile.</summary>
    Result RecordStep(StoreCluster entity, ClusterView view, Plan plan, Step step, ReconcileError? error)
    {
        var key = ObjectKey.Of(entity);
        if (error is null)
        {
            CertificateEvents.Record(events, entity, step);
            errors.TryRemove(key, out _);
            rejected.Remove(key, step);
            // If the same step repeats, the caches do not reflect its result yet.
            var again = lastSteps.GetValueOrDefault(key) == step.Identity();
            lastSteps[key] = step.Identity();
            if (again && IsPatch(step) && !plan.IsBlocking)
            {
                var undone =
                    $"{Describe(step)} has no effect, because another component, such as an admission webhook, reverts"
                    + $" it";
                rejected.Add(key, step, Reason.ChangeReverted, undone, view.ObservedAt);
                return Result.Soon;
            }

            if (!again && step is Step.DeletePod deleted)
                events.Normal(entity, "PodDeleted", $"deleted pod {deleted.Pod}: {deleted.Cause}");
            return again ? Result.After(PollInterval) : Result.Soon;
        }

        var message = $"{plan.Rule}: {error}";
        // Members temporarily reject some changes, for example with "unhealthy cluster" in the first seconds after a
        // voter joins. This is expected, so the step is retried every second.
        var isTransient = step is MemberChange;
        if (!isTransient)
            rejected.Add(key, step, step.RejectionReason(), error.Message, view.ObservedAt);
        if (!isTransient && !plan.IsBlocking)
        {
            LogStepFailed(key, plan.Rule, error);
            events.Record(entity, step.RejectionReason(), message);
            return Result.Soon;
        }

        if (errors.GetValueOrDefault(key).Message != message)
        {
            LogStepFailed(key, plan.Rule, error);
            errors[key] = (message, view.ObservedAt);
        }

        if (!isTransient || PersistentError(key, view.ObservedAt) is not null)
            events.Record(entity, Reason.ObjectRejected, message);
        return isTransient ? Result.After(PollInterval) : Result.Fail(error) with { Logged = true };
    }

    /// <summary>
    /// Records the outcome of retrying a step that was rejected, or whose change was reverted. The change may be
    /// reverted again, so the next reconcile checks whether the step is still needed.
    /// </summary>
    /// <returns><c>true</c> if a previously rejected step has succeeded.</returns>
    bool RecordRetry(ObjectKey key, ClusterView view, Step step, ReconcileError? error)
    {
        var before = view.RejectedSteps[step.Identity()];
        if (error is null && before.Reason == step.RejectionReason())
        {
            rejected.Remove(key, step);
            return true;
        }

        rejected.Add(key, step, before.Reason, error?.Message ?? before.Message, view.ObservedAt);
        return false;
    }

    /// <summary>
    /// Returns the step error once it has persisted for a while. Transient errors are kept out of the status, because
    /// Flux and Argo CD stop waiting when a StoreCluster is stalled.
    /// </summary>
    string? PersistentError(ObjectKey key, DateTime now) =>
        errors.TryGetValue(key, out var error) && now - error.Since >= ReportErrorAfter ? error.Message : null;

    void RecordMetrics(ObjectKey key, Diagnosis diagnosis, Plan plan)
    {
        var pods = diagnosis.Members.Where(member => member.Pod is not null).ToList();
        double? updated = pods.Count == 0 ? null : (double)pods.Count(member => !member.Outdated) / pods.Count;
        metrics.Record(key, updated, diagnosis.View.RecoverableUntil);
        if (plan.Blocked.Any(blocked => blocked.Reason == Reason.InvalidSpec))
            OperatorMetrics.TerminalErrors.Increment(OperatorMetrics.ControllerName);
    }

    static void RecordMetrics(OperationStatus? before, OperationStatus? now, DateTime at)
    {
        if (before is { StartedAt: { } startedAt } && now is null)
        {
            OperatorMetrics.Operations.Increment(before.Kind, "success");
            OperatorMetrics.OperationTime.Record(at - startedAt, before.Kind);
        }
        if (before is null && now is not null)
            OperatorMetrics.Operations.Increment(now.Kind, "started");
    }

    Result Requeue(ObjectKey key, Diagnosis diagnosis, Plan plan)
    {
        lastSteps.TryRemove(key, out _);
        var cleared = errors.TryRemove(key, out _);
        if (cleared)
            return Result.Soon;
        var waits =
            plan.Blocked.Any(blocked => blocked.Reason.IsTransient)
            || diagnosis.View.Replication?.Link?.Phase == LinkPhase.Copying
            || diagnosis.View.RejectedSteps.Values.Any(step =>
                diagnosis.View.ObservedAt - step.Since < ReportErrorAfter
            )
            || diagnosis.Members.Any(member => !member.Ready && member.Health.Reason.Class != ReasonClass.Waiting);
        return waits ? Result.After(PollInterval) : Result.After(IdleInterval);
    }

    /// <summary>
    /// Returns whether the step stops a member, changes the quorum, gives up a volume or rules out a rollback. Whether
    /// such a step is safe depends on objects other than its target, which no precondition covers (see
    /// <see cref="CacheRefresher"/>).
    /// </summary>
    static bool IsDisruptive(Step? step) =>
        step
            is Step.DeletePod
                or Step.DeleteStatefulSet
                or Step.ScaleStatefulSet { Replicas: 0 }
                or Step.DeleteClaim
                or Step.MarkClaim { Mark.IsRemoved: true }
                or PromoteLearner
                or RemoveMember
                or FinalizeUpgrade;

    /// <summary>
    /// Returns whether the step's result is cached immediately. Such a step is repeated only if another component
    /// reverts the change.
    /// </summary>
    static bool IsPatch(Step step) =>
        step
            is Step.Apply { Object: V1Secret }
                or Step.PatchMetadata { IsDrift: false }
                or Step.MarkClaim
                or Step.SetClaimOwner
                or Step.SetSecretOwner
                or Step.ResizeClaim
                or Step.ModifyClaim;

    /// <summary>Describes a step for the log, identifying objects by kind and name.</summary>
    static string Describe(Step step) =>
        step switch
        {
            Step.Apply apply => $"Apply {apply.Object.Kind} {apply.Object.Metadata.Name}",
            Step.Adopt adopt => $"Adopt {adopt.Child.Kind} {adopt.Child.Metadata.Name}",
            _ => step.ToString(),
        };

    static string NewToken() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    [LoggerMessage(LogLevel.Information, "{Cluster}: {Rule}: {Step}")]
    partial void LogStep(ObjectKey cluster, string rule, string step);

    [LoggerMessage(LogLevel.Warning, "{Cluster}: {Rule} failed: {Error}")]
    partial void LogStepFailed(ObjectKey cluster, string rule, ReconcileError error);
}
