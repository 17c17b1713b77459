using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Going back by itself to what served, when an update does not serve (spec.update.onFailure:
/// Rollback).</summary>
/// <remarks>
/// The spec stays as the user wrote it; what members are made from is another matter, kept in status.update:
///   1. every member serves from template a1: status names its spec as stable (<see cref="SpecRevisions"/>);
///   2. the spec changes, the first member restarts from template a2 and does not serve in its time: "a2 failed" goes
///      to status;
///   3. from now on the stable spec's template is the wanted one, so the stuck member is of another and is restarted
///      (RestartStuckPod), and so are those that had been updated before it (Roll); the templates of all others still
/// are a1;
///   4. the spec changes again: its template is not a2, so it is tried.
/// </remarks>
static class Rollback
{
    public static Decision? Start(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Spec.Update.OnFailure != UpdateSpec.Rollback
            || !EffectiveSpec.IsKnown(view)
            || EffectiveSpec.IsRolledBack(view)
        )
            return null;
        if (
            diagnosis.Members.FirstOrDefault(member => PodHealth.IsOverdue(diagnosis, member))
            is not { Loss: null } failed
        )
            return null;
        var wanted = EffectiveSpec.Wanted(view);
        return view.Status.Update!.Stable == wanted
            ? null
            : new RollBack(
                wanted,
                $"{failed.Name} did not serve within {view.Spec.Update.MemberTimeoutSeconds} s of its"
                    + $" restart: {failed.Health.Message}"
            );
    }

    /// <summary>What status keeps of it: the present spec as soon as all serve from it, and a failure for as long as
    /// the spec is the one that failed.</summary>
    /// <remarks>Whatever onFailure says: a StatefulSet that is lost is made from it as well
    /// (<see cref="StagedTemplate.Again"/>).</remarks>
    public static UpdateStatus? Remember(Diagnosis diagnosis, V1Condition ready)
    {
        var view = diagnosis.View;
        if (diagnosis.InvalidSpec is not null || SpecRevisions.IsFrozen(view) || EffectiveSpec.IsRolledBack(view))
            return view.Status.Update;
        var kept = view.Status.Update is { Failed: not null } past
            ? past with
            {
                Failed = null,
                Message = null,
            }
            : view.Status.Update;
        if (
            diagnosis.Members is not [{ Wanted: { } wanted }, ..]
            // Until its turn or window comes, a cluster is ready with what it had.
            || diagnosis.Members.Any(member => member.Outdated)
            || ready.Status != "True"
            || Reasons.Of(ready).IsAnyOf(Reason.Suspended, Reason.FollowingEtcd)
        )
            return kept;
        return new UpdateStatus
        {
            Stable = wanted,
            StableImage = view.Image,
            StableRevision = SpecRevisions.NameOf(view.Cluster),
        };
    }
}
