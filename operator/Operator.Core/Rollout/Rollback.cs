using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>
/// Rolls back automatically to the last working template when an update fails (spec.update.onFailure: Rollback).
/// </summary>
/// <remarks>
/// The spec is never modified. Instead, status.update determines which template the members use:
/// 1. All members are ready with template a1, and status records its spec as stable (see <see cref="SpecRevisions"/>).
/// 2. The spec changes. The first member restarts with template a2 and does not become ready in time, so status records
///    a2 as failed.
/// 3. The stable template becomes the desired one. The stuck member is now outdated and is restarted by
///    RestartStuckPod, and the rolling update reverts any members that were updated before it. All other members still
///    have a1.
/// 4. The spec changes again. Its template differs from a2, so it is rolled out.
/// </remarks>
static class Rollback
{
    public static Decision? Start(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Spec.Update.OnFailure != UpdateSpec.Rollback
            || !EffectiveSpec.HasStableSpec(view)
            || EffectiveSpec.IsRolledBack(view)
        )
            return null;
        if (
            diagnosis.Members.FirstOrDefault(member => PodHealth.IsOverdue(diagnosis, member))
            is not { Loss: null } failed
        )
            return null;
        var desired = EffectiveSpec.DesiredFingerprint(view);
        return view.Status.Update!.Stable == desired
            ? null
            : new RollBack(
                desired,
                $"{failed.Name} did not become ready within {view.Spec.Update.MemberTimeoutSeconds} s of its restart:"
                    + $" {failed.Health.Message}"
            );
    }

    /// <summary>
    /// Builds status.update. The current spec is recorded as stable once all members are ready with that spec. A
    /// recorded failure is kept until the spec that failed is changed.
    /// </summary>
    /// <remarks>
    /// The stable spec is recorded regardless of onFailure, because it is also used to recreate a missing StatefulSet
    /// (see <see cref="StagedTemplate.RenderMissing"/>).
    /// </remarks>
    public static UpdateStatus? BuildStatus(Diagnosis diagnosis, V1Condition ready)
    {
        var view = diagnosis.View;
        var before = WithoutIncompatibleImage(view);
        if (diagnosis.InvalidSpec is not null || SpecRevisions.IsFrozen(view) || EffectiveSpec.IsRolledBack(view))
            return before;
        var kept = before is { Failed: not null } past ? past with { Failed = null, Message = null } : before;
        if (
            diagnosis.Members is not [{ DesiredTemplate: { } desired }, ..]
            // A cluster that is waiting for a rollout slot or an update window is ready, but still runs the previous
            // template.
            || diagnosis.Members.Any(member => member.Outdated)
            || view.IsImagePending
            || ready.Status != "True"
            || Reasons.FromCondition(ready) == Reason.Suspended
        )
            return kept;
        return new UpdateStatus
        {
            Stable = desired,
            StableImage = view.Image,
            StableRevision = SpecRevisions.NameOf(view.Cluster),
        };
    }

    /// <summary>A finalization outside the operator can precede the first time that all members are ready.</summary>
    static UpdateStatus? WithoutIncompatibleImage(ClusterView view) =>
        view.Status.Update is { StableImage: { } image } update && !AcceptedImage.HasRunAtCurrentLevel(view, image)
            ? update with
            {
                StableImage = null,
            }
            : view.Status.Update;
}
