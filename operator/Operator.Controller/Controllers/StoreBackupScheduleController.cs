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

/// <summary>
/// Reconciles a StoreBackupSchedule: creates a StoreBackup if one is due, writes the status, and deletes an old
/// StoreBackup.
/// </summary>
sealed class StoreBackupScheduleController(
    KubeApi api,
    Caches caches,
    LeadershipGuard guard,
    EventRecorder events,
    TimeProvider time
) : IReconciler<StoreBackupSchedule>
{
    readonly StatusClient statuses = new(api, caches, guard);

    /// <summary>The last error from deleting an old StoreBackup, by schedule.</summary>
    readonly ConcurrentDictionary<ObjectKey, ReconcileError> deleteErrors = new();

    public async Task<Result> ReconcileAsync(StoreBackupSchedule entity, CancellationToken cancellation)
    {
        if (entity.Metadata.DeletionTimestamp is not null)
            return Result.Done;
        var key = ObjectKey.Of(entity);
        var owned = caches.Backups.All.Where(backup => Owns(entity, backup)).ToList();
        // Kubernetes stores times with a precision of one second.
        var now = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds());
        var run = ScheduleRun.Decide(
            entity,
            caches.Clusters.Get(new ObjectKey(key.Namespace, entity.Spec.Cluster)),
            CronSchedule.ZoneOf(entity.Spec.TimeZone),
            owned,
            now,
            deleteErrors.GetValueOrDefault(key)?.Message
        );
        var rejected = run.Create is { } desired ? await CreateAsync(entity, desired, cancellation) : null;
        var status = rejected is null
            ? run.Status
            : ScheduleRun.CreateFailed(entity, run.Create!, rejected.Message, now);
        if (
            KubernetesJson.Serialize(status)
            != KubernetesJson.Serialize(entity.Status ?? new StoreBackupScheduleStatus())
        )
        {
            if (await statuses.WriteAsync(entity with { Status = status }, cancellation) is { } unwritten)
                return unwritten;
            foreach (var scheduleEvent in ScheduleEvent.FromStatusChange(entity, status, owned))
                events.Record(entity, scheduleEvent.Reason, scheduleEvent.Note);
        }

        if (rejected is not null)
            return Result.Fail(rejected);
        if (run.Delete is { } old && await DeleteAsync(old, cancellation) is { } deleteError)
            return Result.Fail(deleteErrors[key] = deleteError) with { RequeueAfter = status.NextScheduleTime - now };
        deleteErrors.TryRemove(key, out _);
        return run.RequeueAfter is { } again
            ? (again > Result.Soon.RequeueAfter ? Result.After(again) : Result.Soon)
            : Result.Done;
    }

    public void Forget(ObjectKey key) => deleteErrors.TryRemove(key, out _);

    /// <summary>
    /// Creates the StoreBackup for a scheduled time. The name of the StoreBackup contains that time. If an object with
    /// this name already exists and this schedule owns it, the call succeeds.
    /// </summary>
    async Task<ReconcileError?> CreateAsync(
        StoreBackupSchedule schedule,
        StoreBackup desired,
        CancellationToken cancellation
    )
    {
        guard.Require();
        var response = await api.CreateAsync(desired, cancellation);
        if (response.Error is { Conflict: true })
            response = await api.GetAsync<StoreBackup>(ObjectKey.Of(desired), cancellation);
        if (response.Value is not { } existing)
            return response.Error;
        if (!Owns(schedule, existing))
            return new ForeignBackupError();
        caches.Backups.Upsert(existing);
        return null;
    }

    async Task<ReconcileError?> DeleteAsync(StoreBackup old, CancellationToken cancellation)
    {
        guard.Require();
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
