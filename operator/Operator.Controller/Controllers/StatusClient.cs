using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;

namespace Operator.Controller.Controllers;

/// <summary>Writes the status of a custom resource, as a compare-and-swap on the version that was observed.</summary>
sealed class StatusClient(KubeApi api, Caches caches, Fence fence)
{
    /// <summary>The time for the watch to deliver a deletion.</summary>
    static readonly TimeSpan WatchDelay = TimeSpan.FromSeconds(1);

    /// <returns>Null on success; otherwise the result with which the reconcile ends.</returns>
    public async Task<Result?> WriteAsync<T>(T updated, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>, IHasStatus
    {
        fence.Require();
        if (caches.Update(await api.ReplaceStatusAsync(updated, cancellation)).Error is not { } error)
            return null;
        if (!error.IsOutdated)
            return Result.Fail(error);
        // The watch may lag, and until it catches up every reconcile would end here.
        var live = caches.Update(await api.GetAsync<T>(ObjectKey.Of(updated), cancellation));
        return live.Value is null ? Result.After(WatchDelay) : Result.Soon;
    }
}
