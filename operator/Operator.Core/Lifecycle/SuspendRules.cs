using Operator.Api;
using Operator.Core.Membership;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>
/// spec.suspend: members stop, and start again from their own disks. Nothing is said to the store, for which it is a
/// restart of everybody.
/// </summary>
static class SuspendRules
{
    /// <summary>The leader stops last, so that nobody is elected on the way down.</summary>
    public static Decision? Keep(Diagnosis diagnosis)
    {
        var (view, leader) = (diagnosis.View, diagnosis.Leader?.Name);
        var wanted = view.Spec.Suspend ? 0 : 1;
        if (view.Spec.Suspend && Kept(diagnosis) is { } lost)
            return new Decision.Decline(Reason.VolumeDeleting, $"{lost}, so no member is stopped");
        var others = diagnosis
            .Members.Where(member =>
                member.Set is { Metadata.DeletionTimestamp: null } set && (set.Spec.Replicas ?? 1) != wanted
            )
            .OrderBy(member => member.Name == leader)
            .Select(member => new Step.ScaleStatefulSet(member.Name, member.Set!.Metadata.Uid, wanted));
        if (view.First(others) is { } scale)
            return scale;
        // A budget without pods is never satisfied, and Helm and Flux would wait for it.
        if (view.Spec.Suspend && DisruptionBudget.Remove(view) is Decision.Act remove)
            return remove;
        return view.Spec.Suspend ? new Decision.Halt(Reason.Suspended, Words(diagnosis)) : null;
    }

    public static bool IsComplete(Diagnosis diagnosis) =>
        diagnosis.Members.All(member => member is { Pod: null, Set: null or { Spec.Replicas: 0 } })
        && DisruptionBudget.Remove(diagnosis.View) is null;

    /// <summary>Why no member is stopped.</summary>
    static string? Kept(Diagnosis diagnosis) =>
        diagnosis.Members.Select(ClaimState.LostWithPod).FirstOrDefault(lost => lost is not null);

    public static string Words(Diagnosis diagnosis) =>
        Kept(diagnosis) is { } lost ? $"spec.suspend is set, and no member is stopped: {lost}"
        : diagnosis.Members.Count(member => member.Pod is not null) is var running and > 0
            ? $"spec.suspend is set: {running} of {diagnosis.Members.Count} members are still stopping"
        : diagnosis.Members.FirstOrDefault(member => member is { Set: not null, Claim: null }) is { } bare
            ? $"spec.suspend is set: no member runs, and volume claim {bare.Name.Claim} is gone. Is its"
                + $" PersistentVolume still there? Then {ClaimState.ReleaseAdvice}, and make the"
                + $" claim anew for it before you"
                + " go on: else the member gets an empty one"
        : "spec.suspend is set: no member runs, and the volumes are kept; set it to false to resume";
}
