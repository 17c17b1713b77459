using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Backup;
using Operator.Core.Restore;
using Operator.Core.Status;

namespace Operator.Controller.Controllers;

/// <summary>
/// Reconciles a StoreRestore: queries the agents, decides the next step, writes the status, and requests the safety
/// backup. All changes to the cluster are made by the StoreCluster's own reconcile. A tenant is restored by the
/// store, without any change to the cluster.
/// </summary>
/// <param name="enqueueCluster">Enqueues a StoreCluster for reconciliation.</param>
sealed class StoreRestoreController(
    KubeApi api,
    StatusClient statuses,
    Caches caches,
    AgentClient agents,
    FullBackupRequester backups,
    HoldKeeper holds,
    TenantRewinder tenants,
    Action<ObjectKey> enqueueCluster,
    EventRecorder events,
    TimeProvider time
) : IReconciler<StoreRestore>
{
    static readonly TimeSpan InProgressInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan WaitingInterval = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<ObjectKey, ReconcileError> requestErrors = new();

    public async Task<Result> ReconcileAsync(StoreRestore entity, CancellationToken cancellation)
    {
        var held = HeldBackups.Of(entity);
        if (await holds.SyncFinalizerAsync(entity, held, cancellation) is { } synced)
            return synced;
        var isFinal =
            entity.Status is { IsFinished: true } && entity.Status.ObservedGeneration == entity.Metadata.Generation;
        if (isFinal || entity.Metadata.DeletionTimestamp is not null)
            return await holds.ReconcileAsync(entity, held, step => WithHolds(entity, step), cancellation);
        if (VeleroRestoreGuard.AwaitsStatus(entity.Metadata, entity.Status?.Phase, time.GetUtcNow()))
            return Result.After(VeleroRestoreGuard.PollInterval);
        return await (
            entity.Spec.TenantRef is null
                ? RestoreClusterAsync(entity, cancellation)
                : RestoreTenantAsync(entity, cancellation)
        );
    }

    public void Forget(ObjectKey key)
    {
        requestErrors.TryRemove(key, out _);
        tenants.Forget(key);
    }

    async Task<Result> RestoreTenantAsync(StoreRestore entity, CancellationToken cancellation)
    {
        var others = caches.Restores.All.Where(other =>
            other.Namespace() == entity.Namespace() && other.Spec.TenantRef == entity.Spec.TenantRef
        );
        var status = await tenants.AdvanceAsync(entity, FindOtherInProgress(entity, others), cancellation);
        status = JobConditions.Report(entity, status, cluster: null, time.GetUtcNow().UtcDateTime);
        if (status != entity.Status)
        {
            if (await statuses.WriteAsync(entity with { Status = status }, cancellation) is { } unwritten)
                return unwritten;
            if (status.Phase != entity.Status?.Phase)
                RecordEvent(caches.TenantOf(entity), entity, status);
        }

        return status.IsFinished
            ? Result.Done
            : Result.After(status.IsInProgress ? InProgressInterval : WaitingInterval);
    }

    async Task<Result> RestoreClusterAsync(StoreRestore entity, CancellationToken cancellation)
    {
        var own = ObjectKey.Of(entity);
        var key = new ObjectKey(entity.Metadata.NamespaceProperty, entity.Spec.Cluster);
        var pods = caches.MemberAndAgentPods(key);
        var context = new RestoreContext(
            caches.Clusters.Get(key),
            entity.Spec.Backup is { } named ? caches.Backups.Get(new ObjectKey(key.Namespace, named)) : null,
            FindOtherInProgress(entity, caches.RestoresOf(key)),
            await agents.GetReportsAsync(key, pods, cancellation)
        )
        {
            RequestError = requestErrors.GetValueOrDefault(own)?.Message,
            SourceCheck = caches.SourceCheckOf(key, entity.Uid()),
            Pods = pods,
            Claims = caches.Claims.OwnedBy(key),
            Quotas = await ListQuotasAsync(entity, cancellation),
        };
        var now = time.GetUtcNow().UtcDateTime;
        var run = RestoreRun.Decide(entity, context, now);
        run = run with { Status = JobConditions.Report(entity, run.Status, context.Cluster, now) };
        if (run.Status != entity.Status)
        {
            if (await statuses.WriteAsync(entity with { Status = run.Status }, cancellation) is { } unwritten)
                return unwritten;
            if (run.Status.Phase != entity.Status?.Phase)
                RecordEvent(context.Cluster, entity, run.Status);
            if (run.Status.Phase is StoreRestoreStatus.Restoring or StoreRestoreStatus.Canceling)
                enqueueCluster(key);
        }

        if (run.Status.IsFinished)
            return Result.Done;
        if (
            run.RequestFrom is { } member
            && context.Cluster is { } cluster
            && await backups.RequestAsync(cluster, member, run.Status.SafetyBackup!, pods, cancellation) is { } rejected
        )
            return Result.Fail(requestErrors[own] = rejected) with { RequeueAfter = WaitingInterval };
        requestErrors.TryRemove(own, out _);
        return Result.After(run.Status.IsInProgress ? InProgressInterval : WaitingInterval);
    }

    /// <summary>The quotas only add a warning to the plan, so an error does not delay the restore.</summary>
    async Task<IReadOnlyList<V1ResourceQuota>> ListQuotasAsync(StoreRestore entity, CancellationToken cancellation)
    {
        if (entity.Status is { IsInProgress: true } or { IsFinished: true })
            return [];
        var quotas = await api.ListAsync<V1ResourceQuota>(entity.Namespace(), labels: null, fields: null, cancellation);
        return [.. quotas.Value?.Items ?? []];
    }

    static StoreRestore WithHolds(StoreRestore restore, HoldRun step) =>
        restore with
        {
            Status = restore.Status! with
            {
                SafetyBackup = step.Status,
                EarlierHolds = step.IsReleased ? null : restore.Status.EarlierHolds,
            },
        };

    static string? FindOtherInProgress(StoreRestore entity, IEnumerable<StoreRestore> restores) =>
        restores
            .Where(other => other.Status is { IsInProgress: true } && other.Metadata.Uid != entity.Metadata.Uid)
            .Select(other => other.Metadata.Name)
            .Order(StringComparer.Ordinal)
            .FirstOrDefault();

    /// <summary>
    /// Records the event on the StoreCluster or StoreTenant, because users inspect that object during an outage.
    /// </summary>
    void RecordEvent(IKubernetesObject<V1ObjectMeta>? target, StoreRestore restore, StoreRestoreStatus status)
    {
        if (target is null || !(status.IsInProgress || status.IsFinished))
            return;
        var message = $"StoreRestore {restore.Metadata.Name}: {status.Message}";
        if (status.Phase == StoreRestoreStatus.Failed)
            events.Warning(target, "RestoreFailed", message);
        else
            events.Normal(target, $"Restore{status.Phase}", message);
    }
}
