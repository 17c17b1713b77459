using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Upgrade;

/// <summary>
/// Raises the feature level as spec.update.featureLevel or spec.update.autoFinalizeAfterSeconds requests. The store
/// checks that all members and standbys support the level. Only the operator knows whether a rollback is intended.
/// </summary>
static class Finalization
{
    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Update.FeatureLevel is { } requested && requested > view.FeatureLevel)
            return Request(diagnosis, requested);
        return
            view.Observations.Upgrade is { } state
            && view.ObservedAt >= DueAt(view, ReadySince(diagnosis))
            && FindUnmetPrecondition(diagnosis) is null
            ? new FinalizeUpgrade(state.AvailableLevel)
            : null;
    }

    public static DateTime? DueAt(ClusterView view, DateTime? readySince) =>
        view.Spec.Update.AutoFinalizeAfterSeconds is { } seconds ? readySince?.AddSeconds(seconds) : null;

    /// <summary>
    /// Returns when an unfinalized upgrade was first complete. A later restart of a member does not reset the time,
    /// because regular node maintenance could otherwise delay the finalization forever.
    /// </summary>
    public static DateTime? ReadySince(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var state = view.Observations.Upgrade;
        if (view.Spec.Suspend || !view.IsBootstrapped || state?.AvailableLevel <= state?.FeatureLevel)
            return null;
        if (view.Status.UpgradedAt is { } since && AcceptedImage.Recorded(view) == view.Image)
            return since;
        return FindUnmetPrecondition(diagnosis) is null ? view.ObservedAt : null;
    }

    static Decision Request(Diagnosis diagnosis, int level)
    {
        if (FindUnmetPrecondition(diagnosis) is { } precondition)
            return new Decision.Decline(
                UpgradeReasons.FinalizationPending,
                $"the finalization of feature level {level} waits until {precondition}"
            );
        var available = diagnosis.View.Observations.Upgrade!.AvailableLevel;
        return level > available
            ? new Decision.Decline(
                UpgradeReasons.FinalizationRejected,
                $"spec.update.featureLevel is {level}, but the members support levels only up to {available}; lower"
                    + " or remove it"
            )
            : new FinalizeUpgrade(level);
    }

    static string? FindUnmetPrecondition(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        // An invalid edit may be an attempt to roll back.
        if (diagnosis.InvalidSpec is not null)
            return "the spec is valid";
        // The comparison includes a default image that the cluster has not adopted yet.
        var image = StoreImage.Resolve(view.Spec, view.DefaultImage);
        if (view.Image != image || EffectiveSpec.IsRolledBack(view) || !diagnosis.Members.All(IsUpdated))
            return $"all members have been updated to the current spec and image {image}";
        return
            diagnosis.Operation is null
            && diagnosis.Members.All(member => member.Ready)
            && view.Observations.Upgrade is not null
            ? null
            : "all members are ready";
    }

    static bool IsUpdated(MemberHealth member) => member is { Outdated: false, HasDesiredTemplate: true };
}
