using System.Collections.Concurrent;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>
/// Reads the node affinity of the volumes of unschedulable pods. Such pods are rare, so Nodes and PersistentVolumes are
/// queried on demand rather than watched.
/// </summary>
sealed class VolumeAffinityObserver(KubeApi api)
{
    static readonly TimeSpan QueryInterval = TimeSpan.FromSeconds(10);

    sealed record CachedAffinity(DateTime At, VolumeNodeAffinity Affinity);

    /// <summary>The cached query results, by cluster and PVC name.</summary>
    readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<string, CachedAffinity>> cache = new();

    public async Task<IReadOnlyDictionary<string, VolumeNodeAffinity>> ObserveAsync(
        ClusterView view,
        CancellationToken cancellation
    )
    {
        var key = ObjectKey.Of(view.Cluster);
        var before = cache.GetValueOrDefault(key);
        var now = new Dictionary<string, CachedAffinity>(StringComparer.Ordinal);
        foreach (var claim in view.Claims.Where(claim => MemberLoss.NeedsNodeAffinity(view, claim)))
        {
            var last = before?.GetValueOrDefault(claim.Metadata.Name);
            now[claim.Metadata.Name] =
                last is not null && view.ObservedAt - last.At < QueryInterval
                    ? last
                    : new CachedAffinity(view.ObservedAt, await QueryAsync(claim.Spec.VolumeName, cancellation));
        }

        if (now.Count == 0)
            cache.TryRemove(key, out _);
        else
            cache[key] = now;
        return now.ToDictionary(entry => entry.Key, entry => entry.Value.Affinity);
    }

    public void Forget(ObjectKey cluster) => cache.TryRemove(cluster, out _);

    async Task<VolumeNodeAffinity> QueryAsync(string name, CancellationToken cancellation)
    {
        var volume = await api.GetClusterWideAsync<V1PersistentVolume>(name, cancellation);
        if (volume.Error is { } readError)
            return new VolumeNodeAffinity.Unknown($"PersistentVolume {name} cannot be read: {readError}");
        var queries = VolumeNodeAffinity.Queries(volume.Value!);
        if (queries.Count == 0)
            return new VolumeNodeAffinity.Available();
        var nodes = new List<V1Node>();
        foreach (var (labels, fields) in queries)
        {
            var response = await api.ListAsync<V1Node>(@namespace: null, labels, fields, cancellation);
            if (response.Error is { } error)
                return new VolumeNodeAffinity.Unknown($"the nodes cannot be read: {error}");
            nodes.AddRange(response.Value!.Items);
        }

        return VolumeNodeAffinity.Evaluate(volume.Value!, nodes);
    }
}
