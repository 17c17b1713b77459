using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Observers;
using Operator.Core.Model;
using Operator.Core.Tenants;

namespace Operator.Controller.Controllers;

/// <summary>
/// Reconciles a StoreTenant: observes it, plans a step and executes the step. The status is written only when there is
/// no step or the step fails, so that setting up a tenant or renewing a certificate causes no intermediate writes.
/// </summary>
sealed partial class StoreTenantController(
    StoreTenantObserver observer,
    TenantExecutor executor,
    StatusClient statuses,
    Caches caches,
    EventRecorder events,
    ILogger log
) : IReconciler<StoreTenant>
{
    /// <summary>
    /// The requeue interval in the steady state. Secrets and namespaces are not watched, so it bounds the time to
    /// notice a change to them.
    /// </summary>
    static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Stretches <see cref="IdleInterval"/> so that idle tenants cause at most five reconciles per second.
    /// </summary>
    static readonly TimeSpan IntervalPerTenant = TimeSpan.FromMilliseconds(200);

    /// <summary>The requeue interval during a restore, import or deletion.</summary>
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a failure must last before it replaces an up-to-date status. Otherwise, each leader election and each
    /// restart of the operator would rewrite the status of every tenant twice.
    /// </summary>
    static readonly TimeSpan ReportFailureAfter = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The number of consecutive steps that shows that changes are reverted. Setup takes at most ten.
    /// </summary>
    const int MaxSteps = 30;

    readonly ConcurrentDictionary<ObjectKey, DateTime> failingSince = new();
    readonly ConcurrentDictionary<ObjectKey, int> steps = new();

    public async Task<Result> ReconcileAsync(StoreTenant entity, CancellationToken cancellation)
    {
        if (entity.Metadata.DeletionTimestamp is not null && !entity.HasFinalizer(StoreTenant.Finalizer))
            return Result.Done;
        var key = ObjectKey.Of(entity);
        var view = await observer.ObserveAsync(entity, cancellation);
        var plan = TenantPlanner.Decide(view);
        if (plan.Step is { } step)
            return await ExecuteAsync(view, step, cancellation);
        steps.TryRemove(key, out _);
        var ready = plan.Ready!.Value;
        if (view.Failure is { } failure)
            return await FailAsync(view, ready, new TenantUnobservedError(failure.Message), cancellation);
        failingSince.TryRemove(key, out _);
        var idle = new[] { IdleInterval, caches.Tenants.Count * IntervalPerTenant }.Max();
        return await ReportAsync(view, ready, cancellation)
            ?? Result.After(ready.Reason.IsTransient ? PollInterval : idle);
    }

    public void Forget(ObjectKey key)
    {
        failingSince.TryRemove(key, out _);
        steps.TryRemove(key, out _);
    }

    async Task<Result> ExecuteAsync(TenantView view, TenantStep step, CancellationToken cancellation)
    {
        var (tenant, key) = (view.Tenant, ObjectKey.Of(view.Tenant));
        LogStep(key, step);
        if (await executor.ExecuteAsync(view, step, cancellation) is { } error)
        {
            var rejected = new WrappedError($"{step} failed", error);
            return await FailAsync(
                view,
                ConditionValue.False(Reason.ObjectRejected, rejected.Message),
                rejected,
                cancellation
            );
        }

        // The version is recorded in any case, because the step would otherwise be repeated forever.
        var count = steps.AddOrUpdate(key, 1, (_, before) => before + 1);
        if (step is TenantStep.SaveUser { PasswordVersion: { } version })
        {
            var status = (tenant.Status ?? new()) with { PasswordVersion = version };
            return await statuses.WriteAsync(tenant with { Status = status }, cancellation) ?? Result.Soon;
        }

        if (count <= MaxSteps)
            return Result.Soon;
        var reverted = new TenantRevertedError();
        return await FailAsync(
            view,
            ConditionValue.False(Reason.ChangeReverted, reverted.Message),
            reverted,
            cancellation
        );
    }

    async Task<Result> FailAsync(
        TenantView view,
        ConditionValue ready,
        ReconcileError error,
        CancellationToken cancellation
    )
    {
        var tenant = view.Tenant;
        var duration = view.ObservedAt - failingSince.GetOrAdd(ObjectKey.Of(tenant), view.ObservedAt);
        var isDue = duration >= ReportFailureAfter || tenant.Status?.ObservedGeneration != tenant.Generation();
        return (isDue ? await ReportAsync(view, ready, cancellation) : null) ?? Result.Fail(error);
    }

    /// <returns>
    /// <c>null</c> if the status is up to date; otherwise the result that the reconcile should return.
    /// </returns>
    async Task<Result?> ReportAsync(TenantView view, ConditionValue ready, CancellationToken cancellation)
    {
        var (tenant, status) = (view.Tenant, TenantReport.Build(view, ready));
        if (KubernetesJson.Serialize(status) == KubernetesJson.Serialize(tenant.Status ?? new()))
            return null;
        if (await statuses.WriteAsync(tenant with { Status = status }, cancellation) is { } unwritten)
            return unwritten;
        if (Reasons.FromCondition(Conditions.Find(tenant.Status?.Conditions, ConditionTypes.Ready)) != ready.Reason)
            events.Record(tenant, ready.Reason, ready.Message);
        return null;
    }

    [LoggerMessage(LogLevel.Information, "StoreTenant {Tenant}: {Step}")]
    partial void LogStep(ObjectKey tenant, TenantStep step);
}
