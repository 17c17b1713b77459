using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>Keeps the ControllerRevisions that a status names. A revision is created before status names it and deleted
/// after status has stopped naming it, so a crash loses nothing. A failed write does not stop the reconcile: revisions
/// are only a fallback, and the next reconcile retries.</summary>
sealed class RevisionWriter(KubeApi api, ObjectCache<V1ControllerRevision> cache, Fence fence, EventRecorder events)
{
    public async Task StoreAsync(ClusterView view, StoreClusterStatus status, CancellationToken cancellation)
    {
        foreach (var revision in SpecRevisions.Wanted(view, status))
        {
            fence.Require();
            // Apply stores the data with sorted keys. Otherwise every later patch, such as the garbage collector's for
            // --cascade=orphan, would reorder them and be rejected as a change of immutable data.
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
            fence.Require();
            var key = ObjectKey.Of(revision);
            if (await api.DeleteAsync<V1ControllerRevision>(key, revision.Uid(), cancellation) is null)
                cache.Remove(revision);
        }
    }
}
