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
using Operator.Core.Rollout;
using Operator.Core.Status;

namespace Operator.Controller.Controllers;

/// <summary>One pass: observe, diagnose, plan, report, execute. At most one thing is changed; the next pass looks
/// again.</summary>
sealed partial class StoreClusterController(
    Observer observer,
    Executor executor,
    StatusWriter statuses,
    RevisionWriter revisions,
    LoginTokens tokens,
    EventRecorder events,
    ClusterMetrics metrics,
    RolloutLimiter turns,
    string? installation,
    ILogger log
) : IReconciler<StoreCluster>
{
    /// <summary>While something is awaited. Watches tell of pods, but nothing tells of members.</summary>
    static readonly TimeSpan Waiting = TimeSpan.FromSeconds(1);

    /// <summary>How old a status may get when nothing happens: members that fall silent are noticed within
    /// this.</summary>
    static readonly TimeSpan Steady = TimeSpan.FromSeconds(10);

    static readonly TimeSpan Lasts = TimeSpan.FromSeconds(10);

    /// <summary>What the last step was refused with, and since when it has been the same.</summary>
    readonly ConcurrentDictionary<ObjectKey, (string Words, DateTime Since)> errors = new();

    /// <summary>The last successful step of each cluster.</summary>
    readonly ConcurrentDictionary<ObjectKey, string> done = new();

    /// <summary>Those that others need not wait for.</summary>
    readonly RejectedSteps refused = new();

    public async Task<Result> ReconcileAsync(StoreCluster entity, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(entity);
        var observed = await observer.ObserveAsync(entity, cancellation);
        var view = observed.With(new RolloutObservation { IsAdmitted = turns.Has(key) }) with
        {
            Operator = installation,
            RefusedSteps = refused.Recent(key, observed.ObservedAt),
        };
        var diagnosis = Planner.Diagnose(view);
        var plan = Planner.Decide(diagnosis);
        if (plan is not { Step: null, Blocked.Count: 0 })
            observer.Invalidate(key);
        var step = plan.Step is MintToken mint ? new LatchToken(mint.Recovered ?? NewToken(), mint) : plan.Step;
        if (step is not null)
            LogStepping(key, plan.Rule, Words(step));

        // Status is written first, so that people read what was seen even if the step fails.
        var status = StatusReport.Build(diagnosis, plan, Lasting(key, view.ObservedAt));
        if (step is Step.Journal journal)
            status = journal.Record(status, view.ObservedAt);
        await revisions.StoreAsync(view, status, cancellation);
        if (await statuses.WriteAsync(entity, status, cancellation) is { } unwritten)
            return unwritten;
        await revisions.PruneAsync(view, status, cancellation);
        Measure(key, diagnosis, plan);
        if (step is Step.Journal)
        {
            Measure(entity.Status?.Operation, status.Operation, view.ObservedAt);
            CertificateEvents.Record(events, entity, step);
            errors.TryRemove(key, out _);
            return Result.Soon;
        }

        var isNext = turns.Saw(
            key,
            waits: plan.Blocked.Any(blocked => blocked.Reason == Reason.RolloutThrottled),
            isDone: step is null && diagnosis.Members.All(member => member is { Outdated: false, Ready: true })
        );
        if (isNext && step is null)
            return Result.Soon;
        if (step is not null)
            return await ExecuteAsync(entity, view, plan, step, cancellation);
        return plan.Again is { } again && await TryAgainAsync(key, view, again, cancellation)
            ? Result.Soon
            : Rest(key, diagnosis, plan);
    }

    public void Forget(ObjectKey key)
    {
        errors.TryRemove(key, out _);
        done.TryRemove(key, out _);
        refused.Forget(key);
        metrics.Forget(key);
        tokens.ForgetAll(key);
        observer.Forget(key);
        turns.Forget(key);
    }

    async Task<Result> ExecuteAsync(
        StoreCluster entity,
        ClusterView view,
        Plan plan,
        Step step,
        CancellationToken cancellation
    )
    {
        var key = ObjectKey.Of(entity);
        var error = await executor.ExecuteAsync(view, step, cancellation);
        OperatorMetrics.Steps.Increment(step.GetType().Name, error is null ? "success" : "error");
        if (error is null)
        {
            CertificateEvents.Record(events, entity, step);
            errors.TryRemove(key, out _);
            refused.Remove(key, step);
            // The same step again: the caches do not show yet what it did.
            var again = done.GetValueOrDefault(key) == step.Identity();
            done[key] = step.Identity();
            if (again && IsPatch(step) && !plan.IsBlocking)
            {
                var undone = $"{Words(step)} changes nothing: something undoes it, such as an admission webhook";
                refused.Add(key, step, Reason.ChangeReverted, undone, view.ObservedAt);
                return Result.Soon;
            }

            if (!again && step is Step.DeletePod deleted)
                events.Normal(entity, "PodDeleted", $"pod {deleted.Pod} is deleted: {deleted.Why}");
            return again ? Result.After(Waiting) : Result.Soon;
        }

        var told = $"{plan.Rule}: {error}";
        // Members refuse some changes for a while, such as with "unhealthy cluster" in the first seconds of a new
        // voter. That is no error: ask again each second.
        var passes = step is MemberChange;
        if (!passes)
            refused.Add(key, step, Reason.ObjectRejected, error.Message, view.ObservedAt);
        if (!passes && !plan.IsBlocking)
        {
            LogStepFailed(key, plan.Rule, error);
            events.Record(entity, Reason.ObjectRejected, told);
            return Result.Soon;
        }

        if (errors.GetValueOrDefault(key).Words != told)
        {
            LogStepFailed(key, plan.Rule, error);
            errors[key] = (told, view.ObservedAt);
        }

        if (!passes || Lasting(key, view.ObservedAt) is not null)
            events.Record(entity, Reason.ObjectRejected, told);
        return passes ? Result.After(Waiting) : Result.Fail(error) with { Logged = true };
    }

    /// <summary>Whoever undoes what the step writes may do so again: the next pass sees whether it is still
    /// wanted.</summary>
    /// <returns>Whether there is news.</returns>
    async Task<bool> TryAgainAsync(ObjectKey key, ClusterView view, Step step, CancellationToken cancellation)
    {
        var before = view.RefusedSteps[step.Identity()];
        var error = await executor.ExecuteAsync(view, step, cancellation);
        OperatorMetrics.Steps.Increment(step.GetType().Name, error is null ? "success" : "error");
        if (error is null && before.Reason == Reason.ObjectRejected)
        {
            refused.Remove(key, step);
            return true;
        }

        refused.Add(key, step, before.Reason, error?.Message ?? before.Why, view.ObservedAt);
        return false;
    }

    /// <summary>An error is in status only when it lasts: Flux and Argo CD stop waiting when a StoreCluster is
    /// stalled.</summary>
    string? Lasting(ObjectKey key, DateTime now) =>
        errors.TryGetValue(key, out var error) && now - error.Since >= Lasts ? error.Words : null;

    void Measure(ObjectKey key, Diagnosis diagnosis, Plan plan)
    {
        var pods = diagnosis.Members.Where(member => member.Pod is not null).ToList();
        double? updated = pods.Count == 0 ? null : (double)pods.Count(member => !member.Outdated) / pods.Count;
        metrics.Record(key, updated, diagnosis.View.RecoverableUntil);
        if (plan.Blocked.Any(blocked => blocked.Reason == Reason.InvalidSpec))
            OperatorMetrics.TerminalErrors.Increment(OperatorMetrics.ControllerName);
    }

    static void Measure(OperationStatus? before, OperationStatus? now, DateTime at)
    {
        if (before is { StartedAt: { } began } && now is null)
        {
            OperatorMetrics.Operations.Increment(before.Kind, "success");
            OperatorMetrics.OperationTime.Record(at - began, before.Kind);
        }
        if (before is null && now is not null)
            OperatorMetrics.Operations.Increment(now.Kind, "started");
    }

    Result Rest(ObjectKey key, Diagnosis diagnosis, Plan plan)
    {
        done.TryRemove(key, out _);
        var cleared = errors.TryRemove(key, out _);
        if (cleared)
            return Result.Soon;
        var waits =
            plan.Blocked.Any(blocked => blocked.Reason.IsTransient)
            || diagnosis.View.RefusedSteps.Values.Any(step => diagnosis.View.ObservedAt - step.Since < Lasts)
            || diagnosis.Members.Any(member => !member.Ready && member.Health.Reason.Class != ReasonClass.Waiting);
        return waits ? Result.After(Waiting) : Result.After(Steady);
    }

    /// <summary>Its answer is in the caches at once, so it is not wanted again unless somebody undoes it.</summary>
    static bool IsPatch(Step step) =>
        step
            is Step.Apply { Object: V1Secret }
                or Step.Inherit { IsDrift: false }
                or Step.MarkClaim
                or Step.OwnClaim
                or Step.OwnSecret
                or Step.ResizeClaim
                or Step.ModifyClaim;

    /// <summary>For the log: objects by their name.</summary>
    static string Words(Step step) =>
        step switch
        {
            Step.Apply apply => $"Apply {apply.Object.Kind} {apply.Object.Metadata.Name}",
            Step.Adopt adopt => $"Adopt {adopt.Child.Kind} {adopt.Child.Metadata.Name}",
            _ => step.ToString(),
        };

    static string NewToken() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    [LoggerMessage(LogLevel.Information, "{Cluster}: {Rule}: {Step}")]
    partial void LogStepping(ObjectKey cluster, string rule, string step);

    [LoggerMessage(LogLevel.Warning, "{Cluster}: {Rule} failed: {Error}")]
    partial void LogStepFailed(ObjectKey cluster, string rule, ReconcileError error);
}
