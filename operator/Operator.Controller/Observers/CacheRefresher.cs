using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>Describes how a view differs from the state of the API server.</summary>
enum Freshness
{
    Unchanged,

    /// <summary>A StatefulSet, pod or PVC has been created, changed or deleted.</summary>
    MembersChanged,

    /// <summary>The StoreCluster has been changed or deleted.</summary>
    ClusterChanged,
}

/// <summary>Updates the cached objects of one cluster from the API server before a disruptive step.</summary>
/// <remarks>
/// Querying the members does not make up for a lagging watch, because a member keeps serving for a while after its pod
/// is deleted:
/// 1. The pod of orders-3 is deleted by a node drain or by a previous leader, and the watch event is delayed.
/// 2. The cached pod is ready and orders-3 still responds, so all three voters appear to be healthy.
/// 3. A rolling update deletes the pod of orders-2. The UID precondition holds, and the cluster loses its quorum.
/// </remarks>
sealed class CacheRefresher(KubeApi api, Caches caches)
{
    /// <summary>
    /// Refreshes the StoreCluster and its StatefulSets, pods and PVCs, and compares them with a view.
    /// </summary>
    /// <returns>The result of the comparison, which is meaningful only if there is no error.</returns>
    public async Task<(Freshness, ReconcileError?)> RefreshAsync(ClusterView view, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(view.Cluster);
        var (cluster, error) = caches.Update(await api.GetAsync<StoreCluster>(key, cancellation));
        if (error is null or { NotFound: true } && cluster?.ResourceVersion() != view.Cluster.ResourceVersion())
            return (Freshness.ClusterChanged, null);
        // Pods are read last, because they change most often.
        error ??= await RefreshAsync(caches.StatefulSets, key, cancellation)
            ?? await RefreshAsync(caches.Claims, key, cancellation)
            ?? await RefreshAsync(caches.Pods, key, cancellation);
        if (error is not null)
            return (Freshness.Unchanged, new WrappedError("cannot confirm that the step is still safe", error));
        var isUnchanged =
            AreSame(view.StatefulSets, caches.MemberSets(key))
            && AreSame(view.Claims, caches.Claims.OwnedBy(key))
            && AreSame(view.Pods, caches.MemberPods(key))
            && view.Unreadable.SequenceEqual(caches.UnreadableOf(key));
        return (isUnchanged ? Freshness.Unchanged : Freshness.MembersChanged, null);
    }

    async Task<ApiError?> RefreshAsync<T>(ObjectCache<T> cache, ObjectKey cluster, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var (listing, error) = await api.ListManagedAsync<T>(cluster, cancellation);
        // Other objects with the cluster's labels are left to the watch, which enforces the cache quota.
        if (listing is not null)
            cache.Refresh(cluster, listing, name => ReservedNames.Contains(cluster.Name, name));
        return error;
    }

    static bool AreSame<T>(IEnumerable<T> observed, IEnumerable<T> current)
        where T : IMetadata<V1ObjectMeta> =>
        observed
            .Select(item => item.ResourceVersion())
            .ToHashSet()
            .SetEquals(current.Select(item => item.ResourceVersion()));
}
