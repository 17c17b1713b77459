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

/// <summary>One pass over a StoreBackup: look, decide, write status, ask.</summary>
sealed class StoreBackupController(
    StatusClient statuses,
    Caches caches,
    AgentClient agents,
    FullBackupRequester backups,
    TimeProvider time
) : IReconciler<StoreBackup>
{
    static readonly TimeSpan Running = TimeSpan.FromSeconds(2);
    static readonly TimeSpan Pending = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<ObjectKey, ReconcileError> refusals = new();

    public async Task<Result> ReconcileAsync(StoreBackup entity, CancellationToken cancellation)
    {
        var isFinal =
            entity.Status is { Ended: true } && entity.Status.ObservedGeneration == entity.Metadata.Generation;
        if (isFinal || entity.Metadata.DeletionTimestamp is not null)
            return Result.Done;
        if (VeleroRestoreGuard.AwaitsStatus(entity.Metadata, entity.Status?.Phase, time.GetUtcNow()))
            return Result.After(VeleroRestoreGuard.PollInterval);
        var own = ObjectKey.Of(entity);
        var key = own with { Name = entity.Status?.Cluster ?? entity.Spec.Cluster };
        var cluster = caches.Clusters.Get(key);
        var pods = caches.MembersPods(key);
        var reports = await agents.AllAsync(key, pods, cancellation);
        var now = time.GetUtcNow().UtcDateTime;
        var run = BackupRun.Decide(entity, cluster, reports, now, refusals.GetValueOrDefault(own)?.Message);
        run = run with { Status = JobConditions.Report(entity, run.Status, now) };
        if (
            run.Status != entity.Status
            && await statuses.WriteAsync(entity with { Status = run.Status }, cancellation) is { } unwritten
        )
            return unwritten;

        if (run.Status.Ended)
            return Result.Done;
        if (
            run.Ask is { } member
            && cluster is not null
            && await backups.RequestAsync(cluster, member, run.Status, pods, cancellation) is { } refused
        )
            return Result.Fail(refusals[own] = refused) with { Again = Pending };
        refusals.TryRemove(own, out _);
        return Result.After(run.Status.Phase == StoreBackupStatus.Pending && reports.Count == 0 ? Pending : Running);
    }

    public void Forget(ObjectKey key) => refusals.TryRemove(key, out _);
}
