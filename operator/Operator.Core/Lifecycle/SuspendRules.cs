using Operator.Api;
using Operator.Core.Membership;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>
/// Implements spec.suspend, which stops all members and later starts them from their own disks. The store is not
/// notified; it sees an ordinary restart of all members.
/// </summary>
static class SuspendRules
{
    /// <summary>
    /// Scales the StatefulSets to match spec.suspend. The leader stops last to avoid elections during the shutdown.
    /// </summary>
    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var leader = diagnosis.Leader?.Name;
        var replicas = view.Spec.Suspend ? 0 : 1;
        if (view.Spec.Suspend && StopBlocker(diagnosis) is { } lost)
            return new Decision.Decline(Reason.VolumeDeleting, $"{lost}, so no member is stopped");
        var others = diagnosis
            .Members.Where(member =>
                member.StatefulSet is { Metadata.DeletionTimestamp: null } set && (set.Spec.Replicas ?? 1) != replicas
            )
            .OrderBy(member => member.Name == leader)
            .Select(member => new Step.ScaleStatefulSet(member.Name, member.StatefulSet!.Metadata.Uid, replicas));
        if (view.NextStep(others) is { } scale)
            return scale;
        // A PodDisruptionBudget without pods is never satisfied, and Helm and Flux would wait for it.
        if (view.Spec.Suspend && DisruptionBudget.Remove(view) is Decision.Execute remove)
            return remove;
        return view.Spec.Suspend ? new Decision.Halt(Reason.Suspended, Describe(diagnosis)) : null;
    }

    public static bool IsComplete(Diagnosis diagnosis) =>
        diagnosis.Members.All(member => member is { Pod: null, StatefulSet: null or { Spec.Replicas: 0 } })
        && DisruptionBudget.Remove(diagnosis.View) is null;

    /// <summary>
    /// Returns the reason why the members must not be stopped, or <c>null</c> if it is safe to stop them.
    /// </summary>
    static string? StopBlocker(Diagnosis diagnosis) =>
        diagnosis.Members.Select(ClaimState.StopBlocker).FirstOrDefault(lost => lost is not null);

    public static string Describe(Diagnosis diagnosis) =>
        StopBlocker(diagnosis) is { } lost ? $"spec.suspend is set, but no member is stopped: {lost}"
        : diagnosis.Members.Count(member => member.Pod is not null) is var running and > 0
            ? $"spec.suspend is set: {running} of {diagnosis.Members.Count} members are still stopping"
        : diagnosis.Members.FirstOrDefault(member => member is { StatefulSet: not null, Claim: null }) is { } bare
            ? $"spec.suspend is set: all members are stopped, and PVC {bare.Name.Claim} is missing. If its"
                + $" PersistentVolume still exists, {ClaimState.ReleaseAdvice} and recreate the PVC before you resume;"
                + $" otherwise the member gets an empty volume"
        : "spec.suspend is set: all members are stopped and their volumes are retained; set it to false to resume";
}
