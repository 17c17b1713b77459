using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Restore;

namespace Operator.Controller.Observers;

/// <summary>Observes the StoreRestores of a cluster, and whether Kubernetes would admit their new volumes.</summary>
sealed class RestoreObserver(KubeApi api, Caches caches)
{
    public RestoreObservation ReadCaches(StoreCluster cluster)
    {
        var key = ObjectKey.Of(cluster);
        var started = cluster.Status?.InPlaceRestore?.Uid;
        var approved = caches
            .RestoresOf(key)
            .Where(restore => restore.Status is { Phase: StoreRestoreStatus.Restoring or StoreRestoreStatus.Joining })
            .OrderByDescending(restore => restore.Status!.IncarnationAfter)
            .ThenBy(restore => restore.Metadata.Name, StringComparer.Ordinal)
            .FirstOrDefault();
        var finished = caches
            .RestoresOf(key)
            .Where(restore => restore.Status?.Phase == StoreRestoreStatus.Canceled)
            .Select(restore => restore.Uid())
            .Append(started);
        return new RestoreObservation
        {
            Approved = approved,
            Started = caches.RestoresOf(key).FirstOrDefault(restore => restore.Uid() == started),
            SourceCheck = caches.SourceCheckOf(key, approved?.Uid()),
            FinishedCheck = finished
                .Select(uid => caches.SourceCheckOf(key, uid))
                .FirstOrDefault(pod => pod is not null),
        };
    }

    /// <summary>Adds what must not come from a cache, because members stop as a result.</summary>
    public async Task<ClusterView> AddLiveStateAsync(ClusterView view, CancellationToken cancellation)
    {
        var observed = view.Restore with { IsStartedDeleted = await IsStartedDeletedAsync(view, cancellation) };
        if (RestoreRules.VolumeToCheck(view) is not { } claim)
            return view.With(observed);
        var quotas = await api.ListAsync<V1ResourceQuota>(view.Namespace, labels: null, fields: null, cancellation);
        // Without the permission to list quotas, only the dry run is used.
        var rejection = quotas.Error is { Status: not HttpStatusCode.Forbidden } error
            ? new(Reason.RestorePending, $"no member is stopped until the ResourceQuotas can be read: {error.Detail}")
            : await CheckVolumeAsync(claim, cancellation);
        return view.With(observed with { VolumeRejection = rejection, Quotas = [.. quotas.Value?.Items ?? []] });
    }

    /// <summary>A StoreRestore is also missing from the cache if it is unreadable, or if the watch lags.</summary>
    async Task<bool> IsStartedDeletedAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view is not { IsBootstrapped: false, Restore.Started: null, Status.InPlaceRestore: { } started })
            return false;
        var (live, error) = await api.GetAsync<StoreRestore>(new(view.Namespace, started.Name), cancellation);
        return live is null
            ? error is { NotFound: true }
            : live.Uid() != started.Uid || live.Metadata.DeletionTimestamp is not null;
    }

    async Task<Decision.Decline?> CheckVolumeAsync(V1PersistentVolumeClaim claim, CancellationToken cancellation)
    {
        if (await api.DryRunAsync(claim, cancellation) is not { } error)
            return null;
        var message = $"no member is stopped, because Kubernetes rejects PVC {claim.Name()}: {error.Detail}";
        return error.ExceedsQuota
            ? new(Reason.QuotaExceeded, $"{message}. Raise that quota, and the restore continues")
            : new(Reason.ObjectRejected, message);
    }
}
