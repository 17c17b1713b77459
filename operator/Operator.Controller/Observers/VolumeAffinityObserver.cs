using System.Collections.Concurrent;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>Reads the node affinity of the volumes of unschedulable pods. This is rare, so Nodes and PersistentVolumes
/// are queried rather than watched.</summary>
sealed class VolumeAffinityObserver(KubeApi api)
{
    static readonly TimeSpan QueryInterval = TimeSpan.FromSeconds(10);

    sealed record Look(DateTime At, VolumeNodeAffinity Home);

    /// <summary>By cluster and volume claim.</summary>
    readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<string, Look>> looks = new();

    public async Task<IReadOnlyDictionary<string, VolumeNodeAffinity>> OfAsync(
        ClusterView view,
        CancellationToken cancellation
    )
    {
        var key = ObjectKey.Of(view.Cluster);
        var (before, now) = (looks.GetValueOrDefault(key), new Dictionary<string, Look>(StringComparer.Ordinal));
        foreach (var claim in view.Claims.Where(claim => MemberLoss.NeedsNodeAffinity(view, claim)))
        {
            var last = before?.GetValueOrDefault(claim.Metadata.Name);
            now[claim.Metadata.Name] =
                last is not null && view.ObservedAt - last.At < QueryInterval
                    ? last
                    : new Look(view.ObservedAt, await QueryAsync(claim.Spec.VolumeName, cancellation));
        }

        if (now.Count == 0)
            looks.TryRemove(key, out _);
        else
            looks[key] = now;
        return now.ToDictionary(look => look.Key, look => look.Value.Home);
    }

    public void Forget(ObjectKey cluster) => looks.TryRemove(cluster, out _);

    async Task<VolumeNodeAffinity> QueryAsync(string name, CancellationToken cancellation)
    {
        var volume = await api.GetClusterWideAsync<V1PersistentVolume>(name, cancellation);
        if (volume.Error is { } unread)
            return new VolumeNodeAffinity.Unknown($"PersistentVolume {name} cannot be read: {unread}");
        var queries = VolumeNodeAffinity.Queries(volume.Value!);
        if (queries.Count == 0)
            return new VolumeNodeAffinity.There();
        var nodes = new List<V1Node>();
        foreach (var (labels, fields) in queries)
        {
            var response = await api.ListAsync<V1Node>(@namespace: null, labels, fields, cancellation);
            if (response.Error is { } error)
                return new VolumeNodeAffinity.Unknown($"the nodes cannot be read: {error}");
            nodes.AddRange(response.Value!.Items);
        }

        return VolumeNodeAffinity.Of(volume.Value!, nodes);
    }
}
