using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>
/// Sends the API requests of one step, in the namespace of its cluster. Responses to writes are stored in the caches,
/// so that the next reconcile sees the changes.
/// </summary>
sealed class ObjectWriter(KubeApi api, Caches caches, ClusterView view, CancellationToken cancellation)
{
    public ClusterView View => view;

    public ObjectKey Key(string name) => new(view.Namespace, name);

    public Task<ApiResult<T>> GetAsync<T>(string name)
        where T : class => api.GetAsync<T>(Key(name), cancellation);

    public async Task<ApiResult<T>> RefreshAsync<T>(string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => caches.Update(await GetAsync<T>(name));

    public async Task<ApiError?> CreateAsync<T>(T item)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        caches.Update(await api.CreateAsync(item, cancellation)).Error;

    public async Task<ApiResult<T>> ApplyAsync<T>(T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta> => caches.Update(await api.ApplyAsync(rendered, cancellation));

    public async Task<ApiResult<T>> MergeAsync<T>(string name, Fields patch)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        caches.Update(await api.MergePatchAsync<T>(Key(name), patch, cancellation));

    /// <summary>
    /// Applies a merge patch. Errors caused by a concurrent change or deletion of the object are ignored.
    /// </summary>
    /// <param name="patch">
    /// The patch. It must include the observed UID or resource version, so that it cannot modify a newer object with
    /// the same name.
    /// </param>
    public async Task<ReconcileError?> PatchAsync<T>(string name, Fields patch)
        where T : class, IKubernetesObject<V1ObjectMeta> => IgnoreOutdated((await MergeAsync<T>(name, patch)).Error);

    public async Task<ReconcileError?> DeleteAsync<T>(
        string name,
        string uid,
        string? version = null,
        long? grace = null
    ) => IgnoreOutdated(await api.DeleteAsync<T>(Key(name), uid, cancellation, version, grace));

    /// <summary>
    /// Returns whether the live object belongs to this cluster, even if its labels and owner reference have been
    /// removed.
    /// </summary>
    public bool BelongsToCluster<T>(T live, T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var found = live.Metadata.Labels;
        live.Metadata.Labels = rendered.Metadata.Labels;
        var belongs = view.Owns(live) || RetainedData.IsOrphan(view, live) || SecretRetention.IsReleased(view, live);
        live.Metadata.Labels = found;
        return belongs;
    }

    /// <summary>
    /// Sets or removes the owner reference, which determines whether the object is deleted with the StoreCluster.
    /// </summary>
    public async Task<ReconcileError?> SetOwnedAsync<T>(string name, string uid, bool owned)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (owned && await CheckOwnerAsync() is { } error)
            return error;
        var owners = owned ? new[] { Labels.Owner(view.Cluster) } : null;
        return await PatchAsync<T>(name, Fields.Metadata(uid, "ownerReferences", owners));
    }

    /// <summary>
    /// Checks with the API server that the StoreCluster still exists. A stale cache may still contain a StoreCluster
    /// that was deleted with --cascade=orphan. The garbage collector would delete any object whose owner reference
    /// points to that StoreCluster.
    /// </summary>
    public async Task<ReconcileError?> CheckOwnerAsync()
    {
        var (owner, error) = await GetAsync<StoreCluster>(view.Name);
        if (error is { NotFound: false })
            return error;
        var exists = owner is { Metadata.DeletionTimestamp: null } && owner.Uid() == view.Cluster.Uid();
        return exists ? null : new OwnerDeletedError();
    }

    public static ApiError? IgnoreOutdated(ApiError? error) => error is { IsOutdated: false } ? error : null;
}
