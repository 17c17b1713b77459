using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Orders volume growth before the restarts that raise the store's quota with it.</summary>
static class QuotaGrowth
{
    /// <summary>How long members that are to be restarted wait for their volumes.</summary>
    static readonly TimeSpan GrowthPatience = TimeSpan.FromMinutes(5);

    /// <summary>Larger volumes come before a restart that would have to be repeated for them:
    ///   1. quota and size are raised together;
    ///   2. a quota counts only as far as it fits into the volumes that are there, so members restart for a part of it;
    ///   3. the volumes grow, and members restart for the rest.</summary>
    public static Decision? GrowFirst(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.Members.Any(member => member.Outdated)
        && EffectiveSpec.FollowsVolumes(diagnosis.View)
        && VolumeSizes.Resize(diagnosis) is Decision.Act larger
            ? larger
            : null;

    /// <summary>Why members are not restarted yet; null when they may be. Some volumes never grow, and nobody says
    /// so.</summary>
    public static Decision.Decline? Growing(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var isLate =
            Conditions.Find(view.Status.Conditions, ConditionTypes.UpdatePending) is { LastTransitionTime: var since }
            && view.ObservedAt - since >= GrowthPatience;
        return
            !isLate
            && EffectiveSpec.FollowsVolumes(view)
            && diagnosis.Members.FirstOrDefault(member =>
                member.Claim is { } claim && VolumeSizes.Held(claim) < VolumeSizes.Requested(claim)
            )
                is { } growing
            ? new Decision.Decline(
                Reason.VolumeResizing,
                $"the quota follows the volumes, and {growing.Name.Claim} is still growing; members restart"
                    + " once, after it"
            )
            : null;
    }
}
