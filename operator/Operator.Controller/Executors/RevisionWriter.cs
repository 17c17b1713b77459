using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>
/// Maintains the ControllerRevisions that a status references. Each revision is created before the status references
/// it, and is deleted only after the reference is removed. A crash therefore cannot lose a referenced revision. A
/// failed write does not stop the reconcile, because revisions are only a fallback and the next reconcile retries the
/// write.
/// </summary>
sealed class RevisionWriter(
    KubeApi api,
    ObjectCache<V1ControllerRevision> cache,
    LeadershipGuard guard,
    EventRecorder events
)
{
    public async Task StoreAsync(ClusterView view, StoreClusterStatus status, CancellationToken cancellation)
    {
        foreach (var revision in SpecRevisions.Required(view, status))
        {
            guard.Require();
            // Use server-side apply, which stores the data with sorted keys. Otherwise, any later patch would reorder
            // the keys and be rejected as a change to immutable data. For example, the garbage collector sends such a
            // patch for --cascade=orphan.
            var response = await api.ApplyAsync(revision, cancellation);
            if (response.Value is { } stored)
                cache.Upsert(stored);
            else
                events.Record(
                    view.Cluster,
                    Reason.ObjectRejected,
                    $"cannot store the spec in ControllerRevision {revision.Name()}, so it is not available for a"
                        + $" rollback: {response.Error}"
                );
        }
    }

    public async Task PruneAsync(ClusterView view, StoreClusterStatus status, CancellationToken cancellation)
    {
        foreach (var revision in SpecRevisions.Obsolete(view, status))
        {
            guard.Require();
            var key = ObjectKey.Of(revision);
            if (await api.DeleteAsync<V1ControllerRevision>(key, revision.Uid(), cancellation) is null)
                cache.Remove(revision);
        }
    }
}
