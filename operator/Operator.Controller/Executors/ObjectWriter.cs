using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>The requests of one step to the API server, in the namespace of its cluster. Responses to writes go into
/// the caches, so that the next reconcile sees what this one did.</summary>
sealed class ObjectWriter(KubeApi api, Caches caches, ClusterView view, CancellationToken cancellation)
{
    public ClusterView View => view;

    public ObjectKey Key(string name) => new(view.Namespace, name);

    public Task<ApiResult<T>> GetAsync<T>(string name)
        where T : class => api.GetAsync<T>(Key(name), cancellation);

    public async Task<ApiResult<T>> RefreshAsync<T>(string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => caches.Update(await GetAsync<T>(name));

    public async Task<ApiError?> CreateAsync(V1Secret secret) => (await api.CreateAsync(secret, cancellation)).Error;

    public async Task<ApiResult<T>> ApplyAsync<T>(T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta> => caches.Update(await api.ApplyAsync(rendered, cancellation));

    public async Task<ApiResult<T>> MergeAsync<T>(string name, Fields patch)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        caches.Update(await api.MergePatchAsync<T>(Key(name), patch, cancellation));

    /// <param name="patch">Includes the observed UID or resource version, so that it cannot hit a successor.</param>
    public async Task<ReconcileError?> PatchAsync<T>(string name, Fields patch)
        where T : class, IKubernetesObject<V1ObjectMeta> => IgnoreOutdated((await MergeAsync<T>(name, patch)).Error);

    public async Task<ReconcileError?> DeleteAsync<T>(
        string name,
        string uid,
        string? version = null,
        long? grace = null
    ) => IgnoreOutdated(await api.DeleteAsync<T>(Key(name), uid, cancellation, version, grace));

    /// <summary>Whether it belongs to this cluster, even if its labels and its owner have been removed.</summary>
    public bool IsOurs<T>(T live, T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        (var found, live.Metadata.Labels) = (live.Metadata.Labels, rendered.Metadata.Labels);
        var isOurs = view.Owns(live) || RetainedData.IsOrphan(view, live) || SecretRetention.IsReleased(view, live);
        live.Metadata.Labels = found;
        return isOurs;
    }

    /// <summary>Makes an object be deleted with the StoreCluster, or outlive it.</summary>
    public async Task<ReconcileError?> SetOwnedAsync<T>(string name, string uid, bool owned)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (owned && await CheckOwnerAsync() is { } error)
            return error;
        var owners = owned ? new[] { Labels.Owner(view.Cluster) } : null;
        return await PatchAsync<T>(name, Fields.Metadata(uid, "ownerReferences", owners));
    }

    /// <summary>A stale cache may still hold a StoreCluster that was deleted with --cascade=orphan. The garbage
    /// collector would delete any object that got it as its owner, so the API server is queried first.</summary>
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
