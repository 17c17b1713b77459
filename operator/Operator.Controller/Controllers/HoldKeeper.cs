using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Core.Backup;

namespace Operator.Controller.Controllers;

/// <summary>Performs the steps of <see cref="HoldRun"/> for a StoreBackup or a StoreRestore.</summary>
sealed class HoldKeeper(
    KubeApi api,
    Caches caches,
    AgentClient agents,
    FullBackupRequester requester,
    LeadershipGuard guard,
    EventRecorder events,
    TimeProvider time
)
{
    static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(2);
    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    static readonly TimeSpan ExpiryInterval = TimeSpan.FromMinutes(5);

    readonly StatusClient statuses = new(api, caches, guard);
    readonly FinalizerWriter finalizers = new(api, caches);

    /// <summary>
    /// Adds the finalizer before a hold is requested, and removes it after the last is released. It is also removed if
    /// the cluster is gone, so that the object can be deleted after the operator is uninstalled.
    /// </summary>
    /// <returns><c>null</c> if the reconcile can continue; otherwise its result.</returns>
    public async Task<Result?> SyncFinalizerAsync<T>(T entity, HeldBackups held, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var isPresent = entity.HasFinalizer(StoreBackup.Finalizer);
        var isNeeded = held.Names.Count > 0 && caches.Clusters.Get(new(entity.Namespace(), held.Cluster)) is not null;
        if (!isPresent && entity.Metadata.DeletionTimestamp is not null)
            return Result.Done;
        return isPresent == isNeeded ? null : await SetFinalizerAsync(entity, isNeeded, cancellation);
    }

    /// <summary>Reconciles an object that has finished or is being deleted.</summary>
    /// <param name="update">Returns the object with the status that results from a step.</param>
    public async Task<Result> ReconcileAsync<T>(
        T entity,
        HeldBackups held,
        Func<HoldRun, T> update,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>, IHasStatus
    {
        if (held.Names is [] && held.Status.Phase != StoreBackupStatus.Succeeded)
            return Result.Done;
        var key = new ObjectKey(entity.Namespace(), held.Cluster);
        var isNamespaceDeleted = false;
        if (entity.Metadata.DeletionTimestamp is not null)
        {
            var response = await api.GetClusterWideAsync<V1Namespace>(key.Namespace, cancellation);
            if (response.Error is { NotFound: false } error)
                return Result.Fail(error);
            isNamespaceDeleted = response.Value is not { Metadata.DeletionTimestamp: null };
        }

        var (cluster, pods) = (caches.Clusters.Get(key), caches.MemberAndAgentPods(key));
        var reports = await agents.GetReportsAsync(key, pods, cancellation);
        var now = time.GetUtcNow().UtcDateTime;
        var run = HoldRun.Decide(held, cluster, reports, isNamespaceDeleted, now);
        var isRejected = run.Action == HoldAction.Release && !await ReleaseAsync();
        if (run.Action == HoldAction.Abandon || (isRejected && HoldRun.IsOverdue(held.Owner, now)))
        {
            if (cluster is not null && !isNamespaceDeleted)
                events.Warning(
                    cluster,
                    "BackupNotReleased",
                    $"{entity.Kind} {entity.Name()} was deleted without releasing {string.Join(", ", held.Names)}"
                );
            return await SetFinalizerAsync(entity, isPresent: false, cancellation);
        }

        if (isRejected)
            return Result.After(RetryInterval);
        var updated = update(run);
        if (!Equals(updated.Status, entity.Status) && await statuses.WriteAsync(updated, cancellation) is { } unwritten)
            return unwritten;
        return Result.After(run.Action == HoldAction.Keep ? ExpiryInterval : ReleaseInterval);

        // Every agent is queried, because any of them may still have the request that creates the hold.
        async Task<bool> ReleaseAsync()
        {
            var isAccepted = false;
            foreach (var member in reports.Keys.Order())
                isAccepted |= await requester.ReleaseAsync(cluster!, member, held.Names, pods, cancellation);
            return isAccepted;
        }
    }

    async Task<Result> SetFinalizerAsync<T>(T entity, bool isPresent, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        guard.Require();
        // The watch event triggers the next reconcile. The delay covers a conflict with another writer.
        return await finalizers.SetAsync(entity, StoreBackup.Finalizer, isPresent, cancellation) is { } error
            ? Result.Fail(error)
            : Result.After(ReleaseInterval);
    }
}
