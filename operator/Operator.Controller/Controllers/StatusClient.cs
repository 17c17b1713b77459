using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;

namespace Operator.Controller.Controllers;

/// <summary>Writes the status of a custom resource as a compare-and-swap on the observed resource version.</summary>
sealed class StatusClient(KubeApi api, Caches caches, LeadershipGuard guard)
{
    /// <summary>The time to allow for the watch to deliver a deletion event.</summary>
    static readonly TimeSpan WatchDelay = TimeSpan.FromSeconds(1);

    /// <summary>Writes the status of <paramref name="updated"/>.</summary>
    /// <returns><c>null</c> on success; otherwise the result that the reconcile should return.</returns>
    public async Task<Result?> WriteAsync<T>(T updated, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>, IHasStatus
    {
        guard.Require();
        if (caches.Update(await api.ReplaceStatusAsync(updated, cancellation)).Error is not { } error)
            return null;
        if (!error.IsOutdated)
            return Result.Fail(error);
        // Refresh the cache directly. Otherwise every reconcile would fail here until a lagging watch catches up.
        var live = caches.Update(await api.GetAsync<T>(ObjectKey.Of(updated), cancellation));
        return live.Value is null ? Result.After(WatchDelay) : Result.Soon;
    }
}
