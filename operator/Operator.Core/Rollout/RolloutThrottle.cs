using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>
/// Limits how many clusters concurrently adopt the default image or pod template of a new operator version, so that a
/// faulty release affects only a few clusters.
/// </summary>
/// <remarks>
/// 1. A cluster records the operator's default image in its status when it is bootstrapped.
/// 2. A Helm chart upgrade changes the default image. Every cluster keeps its recorded image, even for new members.
/// 3. The controller grants rollout slots. A cluster with a slot records the new default image and performs a rolling
///    update.
/// Updates that are caused by a spec change are never throttled.
/// </remarks>
public static class RolloutThrottle
{
    /// <summary>
    /// Returns a step that must run before a rolling update, or a decision that defers the update. Returns <c>null</c>
    /// if the update can proceed or no update is needed.
    /// </summary>
    internal static Decision? Decide(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var outdated = diagnosis.Members.Any(member => member.Outdated);
        var hasNewImage = HasNewImage(view);
        // The limit applies only to operator upgrades, not to restarts or edits by a user.
        if (diagnosis.Members.Any(member => member.IsRestartRequested || member.HasForeignPod))
            return null;
        if (view.Rollout.IsAdmitted)
            return hasNewImage ? new AdoptDefaultImage(view.DefaultImage) : null;
        // A rolling update that has already started is always finished, even if the cluster has lost its slot.
        if (outdated && (diagnosis.Members.Any(member => !member.Outdated) || !IsCausedByOperator(view)))
            return null;
        return outdated || hasNewImage
            ? new Decision.Decline(
                Reason.RolloutThrottled,
                "an operator upgrade changed the default image or the pod template; only a few StoreClusters are"
                    + " updated at a time, and this one will be updated automatically"
            )
            : null;
    }

    /// <summary>
    /// Adopts the operator's current default image if a pod fails with the previously adopted image. Returns
    /// <c>null</c> otherwise. This step does not wait for a rollout slot. It also does not wait for the failing member,
    /// which would never become ready.
    /// </summary>
    internal static Decision.Execute? ReplaceFailedImage(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return
            HasNewImage(view)
            && view.Status.Update?.StableImage != view.Image
            && !EffectiveSpec.IsRolledBack(view)
            && diagnosis.Members.Any(member =>
                member is { Outdated: false, Loss: null, Pod: { } pod }
                && PodHealth.Evaluate(pod, member.Name).State == MemberState.Failed
            )
            ? new AdoptDefaultImage(view.DefaultImage)
            : null;
    }

    static bool HasNewImage(ClusterView view) =>
        view.RequestedImage != StoreImage.Resolve(view.Spec, view.DefaultImage);

    /// <summary>
    /// Returns whether the spec equals the stable spec, in which case any template change must come from the operator.
    /// </summary>
    static bool IsCausedByOperator(ClusterView view) =>
        EffectiveSpec.IsStable(view) && !EffectiveSpec.IsRolledBack(view);
}
