using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Expands volumes before the restarts that increase the store's quota.</summary>
static class QuotaGrowth
{
    /// <summary>The maximum time that a rolling update waits for volume expansion.</summary>
    static readonly TimeSpan ExpansionTimeout = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Expands the volumes before a rolling update, so that the update does not have to be repeated. The quota is
    /// capped by the current volume size. If the spec increases both the quota and the volume size, members would
    /// otherwise restart twice: first with the capped quota, and again after the volumes have grown.
    /// </summary>
    public static Decision? ExpandBeforeUpdate(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.Members.Any(member => member.Outdated)
        && EffectiveSpec.DependsOnVolumeSize(diagnosis.View)
        && VolumeSizes.Resize(diagnosis) is Decision.Execute larger
            ? larger
            : null;

    /// <summary>
    /// Returns a decision that defers the rolling update while volumes are being expanded, or <c>null</c> if the update
    /// can proceed. The wait has a timeout, because some volumes never grow and never report an error.
    /// </summary>
    public static Decision.Decline? AwaitExpansion(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var isLate =
            Conditions.Find(view.Status.Conditions, ConditionTypes.UpdatePending) is { LastTransitionTime: var since }
            && view.ObservedAt - since >= ExpansionTimeout;
        return
            !isLate
            && EffectiveSpec.DependsOnVolumeSize(view)
            && diagnosis.Members.FirstOrDefault(member =>
                member.Claim is { } claim && VolumeSizes.EffectiveCapacity(claim) < VolumeSizes.Requested(claim)
            )
                is { } growing
            ? new Decision.Decline(
                Reason.VolumeResizing,
                $"waiting for PVC {growing.Name.Claim} to be expanded; the storage quota depends on the volume size, so"
                    + $" the rolling update starts after the expansion to avoid restarting members twice"
            )
            : null;
    }
}
