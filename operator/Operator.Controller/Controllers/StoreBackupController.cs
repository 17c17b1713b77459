using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Backup;
using Operator.Core.Status;

namespace Operator.Controller.Controllers;

/// <summary>
/// Reconciles a StoreBackup: queries the agents, decides the next step, writes the status, and then requests the
/// backup.
/// </summary>
sealed class StoreBackupController(
    StatusClient statuses,
    Caches caches,
    AgentClient agents,
    FullBackupRequester backups,
    HoldKeeper holds,
    TimeProvider time
) : IReconciler<StoreBackup>
{
    static readonly TimeSpan RunningInterval = TimeSpan.FromSeconds(2);
    static readonly TimeSpan PendingInterval = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<ObjectKey, ReconcileError> requestErrors = new();

    public async Task<Result> ReconcileAsync(StoreBackup entity, CancellationToken cancellation)
    {
        var held = HeldBackups.Of(entity);
        if (await holds.SyncFinalizerAsync(entity, held, cancellation) is { } synced)
            return synced;
        var isFinal =
            entity.Status is { IsFinished: true } && entity.Status.ObservedGeneration == entity.Metadata.Generation;
        if (isFinal || entity.Metadata.DeletionTimestamp is not null)
            return await holds.ReconcileAsync(
                entity,
                held,
                step =>
                    entity with
                    {
                        Status = JobConditions.Report(entity, step.Status, time.GetUtcNow().UtcDateTime),
                    },
                cancellation
            );
        if (VeleroRestoreGuard.AwaitsStatus(entity.Metadata, entity.Status?.Phase, time.GetUtcNow()))
            return Result.After(VeleroRestoreGuard.PollInterval);
        var own = ObjectKey.Of(entity);
        var key = own with { Name = entity.Status?.Cluster ?? entity.Spec.Cluster };
        var cluster = caches.Clusters.Get(key);
        var pods = caches.MemberAndAgentPods(key);
        var reports = await agents.GetReportsAsync(key, pods, cancellation);
        var now = time.GetUtcNow().UtcDateTime;
        var run = BackupRun.Decide(entity, cluster, reports, now, requestErrors.GetValueOrDefault(own)?.Message);
        run = run with { Status = JobConditions.Report(entity, run.Status, now) };
        if (
            run.Status != entity.Status
            && await statuses.WriteAsync(entity with { Status = run.Status }, cancellation) is { } unwritten
        )
            return unwritten;

        if (run.Status.IsFinished)
            return Result.After(RunningInterval);
        if (
            run.RequestFrom is { } member
            && cluster is not null
            && await backups.RequestAsync(cluster, member, run.Status, pods, cancellation) is { } rejected
        )
            return Result.Fail(requestErrors[own] = rejected) with { RequeueAfter = PendingInterval };
        requestErrors.TryRemove(own, out _);
        return Result.After(
            run.Status.Phase == StoreBackupStatus.Pending && reports.Count == 0 ? PendingInterval : RunningInterval
        );
    }

    public void Forget(ObjectKey key) => requestErrors.TryRemove(key, out _);
}
