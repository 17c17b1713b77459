using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Spread;

namespace Operator.Controller.Observers;

/// <summary>
/// Lists the nodes for all clusters together. They are not watched, because they change far more often than the few
/// fields that placement depends on.
/// </summary>
sealed class NodeObserver(KubeApi api)
{
    static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(30);

    /// <summary>Stretches the interval, so that the operator reads at most ten nodes per second on average.</summary>
    static readonly TimeSpan IntervalPerNode = TimeSpan.FromMilliseconds(100);

    readonly Lock gate = new();
    DateTime listedAt;
    volatile NodeObservation? last;

    /// <summary>Returns the nodes, or <c>null</c> if they have never been listed successfully.</summary>
    public async Task<NodeObservation?> ObserveAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Spec.Replicas < 3 || !TryStartListing(view.ObservedAt))
            return last;
        var (nodes, _) = await api.ListAsync<V1Node>(
            @namespace: null,
            labels: null,
            fields: null,
            cancellation,
            reduce: NodeObservation.Reduce
        );
        if (nodes is not null)
            last = new NodeObservation(nodes.Items.ToDictionary(node => node.Name()));
        return last;
    }

    bool TryStartListing(DateTime now)
    {
        lock (gate)
        {
            if ((now - listedAt).Duration() < MinInterval + (last?.Nodes.Count ?? 0) * IntervalPerNode)
                return false;
            listedAt = now;
            return true;
        }
    }
}
