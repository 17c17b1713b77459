using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Restore;
using Operator.Core.Status;

namespace Operator.Controller.Controllers;

/// <summary>One pass over a StoreRestore: look, decide, write status, ask for the safety backup. What is done to the
/// StoreCluster, its own pass does.</summary>
/// <param name="wake">Has the StoreCluster looked at.</param>
sealed class StoreRestoreController(
    StatusClient statuses,
    Caches caches,
    AgentClient agents,
    FullBackupRequester backups,
    Action<ObjectKey> wake,
    EventRecorder events,
    TimeProvider time
) : IReconciler<StoreRestore>
{
    static readonly TimeSpan UnderWay = TimeSpan.FromSeconds(1);
    static readonly TimeSpan Waiting = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<ObjectKey, ReconcileError> refusals = new();

    public async Task<Result> ReconcileAsync(StoreRestore entity, CancellationToken cancellation)
    {
        var isFinal =
            entity.Status is { Ended: true } && entity.Status.ObservedGeneration == entity.Metadata.Generation;
        if (isFinal || entity.Metadata.DeletionTimestamp is not null)
            return Result.Done;
        if (VeleroRestoreGuard.AwaitsStatus(entity.Metadata, entity.Status?.Phase, time.GetUtcNow()))
            return Result.After(VeleroRestoreGuard.PollInterval);
        var (own, key) = (ObjectKey.Of(entity), new ObjectKey(entity.Metadata.NamespaceProperty, entity.Spec.Cluster));
        var pods = caches.MembersPods(key);
        var around = new RestoreContext(
            caches.Clusters.Get(key),
            entity.Spec.Backup is { } named ? caches.Backups.Get(new ObjectKey(key.Namespace, named)) : null,
            OtherOf(entity, key),
            await agents.AllAsync(key, pods, cancellation)
        )
        {
            Refused = refusals.GetValueOrDefault(own)?.Message,
        };
        var now = time.GetUtcNow().UtcDateTime;
        var run = RestoreRun.Decide(entity, around, now);
        run = run with { Status = JobConditions.Report(entity, run.Status, around.Cluster, now) };
        if (run.Status != entity.Status)
        {
            if (await statuses.WriteAsync(entity with { Status = run.Status }, cancellation) is { } unwritten)
                return unwritten;
            if (run.Status.Phase != entity.Status?.Phase)
                RecordEvent(around.Cluster, entity, run.Status);
            if (run.Status.Phase == StoreRestoreStatus.Restoring)
                wake(key);
        }

        if (run.Status.Ended)
            return Result.Done;
        if (
            run.Ask is { } member
            && around.Cluster is { } cluster
            && await backups.RequestAsync(cluster, member, run.Status.SafetyBackup!, pods, cancellation) is { } refused
        )
            return Result.Fail(refusals[own] = refused) with { Again = Waiting };
        refusals.TryRemove(own, out _);
        return Result.After(run.Status.UnderWay ? UnderWay : Waiting);
    }

    public void Forget(ObjectKey key) => refusals.TryRemove(key, out _);

    string? OtherOf(StoreRestore entity, ObjectKey cluster) =>
        caches
            .RestoresOf(cluster)
            .Where(other => other.Status is { UnderWay: true } && other.Metadata.Uid != entity.Metadata.Uid)
            .Select(other => other.Metadata.Name)
            .Order(StringComparer.Ordinal)
            .FirstOrDefault();

    /// <summary>To the StoreCluster, as that is what people look at when it does not serve.</summary>
    void RecordEvent(StoreCluster? cluster, StoreRestore restore, StoreRestoreStatus status)
    {
        if (cluster is null || !(status.UnderWay || status.Ended))
            return;
        var message = $"StoreRestore {restore.Metadata.Name}: {status.Message}";
        if (status.Phase == StoreRestoreStatus.Failed)
            events.Warning(cluster, "RestoreFailed", message);
        else
            events.Normal(cluster, $"Restore{status.Phase}", message);
    }
}
