using System.Collections.Concurrent;
using k8s;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Controllers;

/// <summary>One pass over a StoreBackupSchedule: decide, make a StoreBackup, write status, delete an old one.</summary>
sealed class StoreBackupScheduleController(
    KubeApi api,
    Caches caches,
    Fence fence,
    EventRecorder events,
    TimeProvider time
) : IReconciler<StoreBackupSchedule>
{
    readonly StatusClient statuses = new(api, caches, fence);

    /// <summary>What could not be deleted, by schedule.</summary>
    readonly ConcurrentDictionary<ObjectKey, ReconcileError> undeleted = new();

    public async Task<Result> ReconcileAsync(StoreBackupSchedule entity, CancellationToken cancellation)
    {
        if (entity.Metadata.DeletionTimestamp is not null)
            return Result.Done;
        var key = ObjectKey.Of(entity);
        var mine = caches.Backups.All.Where(backup => Owns(entity, backup)).ToList();
        // Kubernetes stores times to the second.
        var now = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds());
        var run = ScheduleRun.Decide(
            entity,
            caches.Clusters.Get(new ObjectKey(key.Namespace, entity.Spec.Cluster)),
            CronTimes.ZoneOf(entity.Spec.TimeZone),
            mine,
            now,
            undeleted.GetValueOrDefault(key)?.Message
        );
        var refused = run.Create is { } wanted ? await CreateAsync(entity, wanted, cancellation) : null;
        var status = refused is null ? run.Status : ScheduleRun.Refused(entity, run.Create!, refused.Message, now);
        if (
            KubernetesJson.Serialize(status)
            != KubernetesJson.Serialize(entity.Status ?? new StoreBackupScheduleStatus())
        )
        {
            if (await statuses.WriteAsync(entity with { Status = status }, cancellation) is { } unwritten)
                return unwritten;
            foreach (var news in ScheduleEvent.Of(entity, status, mine))
                events.Record(entity, news.Reason, news.Note);
        }

        if (refused is not null)
            return Result.Fail(refused);
        if (run.Delete is { } old && await DeleteAsync(old, cancellation) is { } unable)
            return Result.Fail(undeleted[key] = unable) with { Again = status.NextScheduleTime - now };
        undeleted.TryRemove(key, out _);
        return run.Again is { } again ? (again > Result.Soon.Again ? Result.After(again) : Result.Soon) : Result.Done;
    }

    public void Forget(ObjectKey key) => undeleted.TryRemove(key, out _);

    /// <summary>One that exists is what was wanted: its name has the time in it. But somebody else may have made it,
    /// weeks ago.</summary>
    async Task<ReconcileError?> CreateAsync(
        StoreBackupSchedule schedule,
        StoreBackup wanted,
        CancellationToken cancellation
    )
    {
        fence.Require();
        var response = await api.CreateAsync(wanted, cancellation);
        if (response.Error is { Conflict: true })
            response = await api.GetAsync<StoreBackup>(ObjectKey.Of(wanted), cancellation);
        if (response.Value is not { } there)
            return response.Error;
        if (!Owns(schedule, there))
            return new ForeignBackupError();
        caches.Backups.Upsert(there);
        return null;
    }

    async Task<ReconcileError?> DeleteAsync(StoreBackup old, CancellationToken cancellation)
    {
        fence.Require();
        var error = await api.DeleteAsync<StoreBackup>(ObjectKey.Of(old), old.Metadata.Uid, cancellation);
        if (error is { IsOutdated: false })
            return new WrappedError($"StoreBackup {old.Metadata.Name} could not be deleted", error);
        caches.Backups.Remove(old);
        return null;
    }

    static bool Owns(StoreBackupSchedule schedule, StoreBackup backup) =>
        backup.Metadata.NamespaceProperty == schedule.Metadata.NamespaceProperty
        && backup.Metadata.OwnerReferences?.Any(owner => owner.Uid == schedule.Metadata.Uid) == true;
}
