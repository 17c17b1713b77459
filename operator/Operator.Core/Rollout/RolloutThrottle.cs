using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Limits how many clusters adopt a new operator's default image or pod template at once, so that a faulty
/// release affects only a few.</summary>
/// <remarks>
///   1. a cluster settles on the operator's default image when it forms (status.journal.defaultImage);
///   2. another default comes with the chart. Every cluster keeps the image that it has, also for new members;
///   3. the shell gives turns. Who has one writes the new default to its journal, and is restarted member by member.
/// Whoever changes a spec waits for nobody.
/// </remarks>
public static class RolloutThrottle
{
    /// <summary>Null when the members may be restarted, or need not be.</summary>
    internal static Decision? Decide(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var outdated = diagnosis.Members.Any(member => member.Outdated);
        var hasNewImage = HasNewImage(view);
        // The limit is for what a new operator brings, not for what a user has requested or edited.
        if (diagnosis.Members.Any(member => member.IsRestartRequested || member.HasForeignPod))
            return null;
        if (view.Rollout.IsAdmitted)
            return hasNewImage ? new TakeDefaultImage(view.DefaultImage) : null;
        // Half of a cluster is not left behind, whoever forgot its turn.
        if (outdated && (diagnosis.Members.Any(member => !member.Outdated) || !IsOperators(view)))
            return null;
        return outdated || hasNewImage
            ? new Decision.Decline(
                Reason.RolloutThrottled,
                "the operator brings a new default image or new pods; a few StoreClusters are updated at a"
                    + " time, and this one follows by itself"
            )
            : null;
    }

    /// <summary>The default image that was taken up is a mistake, and the operator has another by now. Null otherwise.
    /// Nobody waits for a turn, nor for the member that fails: it would never be well.</summary>
    internal static Decision.Act? Correct(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return
            HasNewImage(view)
            && view.Status.Update?.StableImage != view.Image
            && !EffectiveSpec.IsRolledBack(view)
            && diagnosis.Members.Any(member =>
                member is { Outdated: false, Loss: null, Pod: { } pod }
                && PodHealth.Of(pod, member.Name).State == MemberState.Failed
            )
            ? new TakeDefaultImage(view.DefaultImage)
            : null;
    }

    static bool HasNewImage(ClusterView view) => view.Image != StoreImage.Of(view.Spec, view.DefaultImage);

    /// <summary>The spec is what all served from last, so it is not for its sake that pods are to be others.</summary>
    static bool IsOperators(ClusterView view) => EffectiveSpec.IsStable(view) && !EffectiveSpec.IsRolledBack(view);
}
