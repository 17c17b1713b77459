using k8s;
using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Writes one object of a cluster. Each answer goes into the caches at once, so that the next pass sees what
/// this one did. All calls return null, or what went wrong.</summary>
sealed class ObjectWriter(KubeApi api)
{
    /// <param name="patch">Names the uid or the resource version of the object that was seen: another one of that name
    /// is left alone.</param>
    /// <param name="cache">Null of a kind that is not watched.</param>
    public async Task<string?> PatchAsync<T>(
        ObjectKey key,
        Fields patch,
        ObjectCache<T>? cache,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var answer = await api.MergePatchAsync<T>(key, patch, cancellation);
        if (answer.Value is { } changed)
            cache?.Upsert(changed);
        return Words(answer.Error);
    }

    public async Task<string?> DeleteAsync<T>(ObjectKey key, string uid, CancellationToken cancellation)
        where T : class => Words(await api.DeleteAsync<T>(key, uid, cancellation));

    /// <summary>What the operator does not know of can also have been made by somebody else, without our label. Apply
    /// with force would take it over.</summary>
    public async Task<string?> TakenAsync<T>(ClusterView view, T rendered, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var name = rendered.Metadata.Name;
        var there = await api.GetAsync<T>(Key(view, name), cancellation);
        if (there.Value is { } foreign && !IsOurs(view, foreign, rendered))
            return Taken(rendered);
        return there.Error is { NotFound: false } error ? error.ToString() : null;
    }

    public static string Taken(IKubernetesObject<V1ObjectMeta> rendered) =>
        $"{rendered.Kind} {rendered.Name()} exists and belongs to another owner; rename the StoreCluster or remove it";

    /// <summary>Whether it belongs to this cluster, even if its labels and its owner have been removed.</summary>
    public static bool IsOurs<T>(ClusterView view, T there, T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        (var found, there.Metadata.Labels) = (there.Metadata.Labels, rendered.Metadata.Labels);
        var isOurs = view.Owns(there) || RetainedData.IsOrphan(view, there) || SecretRetention.IsReleased(view, there);
        there.Metadata.Labels = found;
        return isOurs;
    }

    /// <summary>Makes an object be deleted with the StoreCluster, or outlive it.</summary>
    public async Task<string?> OwnAsync<T>(
        ClusterView view,
        (string Name, string Uid, bool Owned) change,
        ObjectCache<T>? cache,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (change.Owned && await OwnerGoneAsync(view, cancellation) is { } gone)
            return gone;
        var metadata = new Fields
        {
            ["uid"] = change.Uid,
            ["ownerReferences"] = change.Owned ? new[] { Labels.Owner(view.Cluster) } : null,
        };
        return await PatchAsync(Key(view, change.Name), new Fields { ["metadata"] = metadata }, cache, cancellation);
    }

    /// <summary>A cache that lags may not know yet that the StoreCluster was deleted, and what it owned was left.
    /// Kubernetes deletes what has an owner that is gone, so it is asked before anything gets one.</summary>
    public async Task<string?> OwnerGoneAsync(ClusterView view, CancellationToken cancellation)
    {
        var owner = await api.GetAsync<StoreCluster>(Key(view, view.Name), cancellation);
        if (owner.Error is { NotFound: false } error)
            return error.ToString();
        return owner.Value?.Metadata is { DeletionTimestamp: null } there && there.Uid == view.Cluster.Metadata.Uid
            ? null
            : "the StoreCluster has been deleted";
    }

    public static string? Words(ApiError? error) => error is null or { IsOutdated: true } ? null : error.ToString();

    public static ObjectKey Key(ClusterView view, string name) => new(view.Namespace, name);
}
