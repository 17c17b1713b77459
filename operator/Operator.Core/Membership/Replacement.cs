using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Spread;
using Operator.Core.Storage;

namespace Operator.Core.Membership;

/// <summary>
/// Selects members that are not lost but must be replaced, because a user requested it, the StorageClass changed
/// or the members are not spread. The Scale rule adds the new member (the successor) first, and then removes the old
/// member.
/// </summary>
static class Replacement
{
    /// <summary>
    /// How long the new member may be unschedulable before the operator removes the old member to make room. This is
    /// shorter than the time after which an unschedulable member causes the cluster to be reported as Stalled.
    /// </summary>
    static readonly TimeSpan SchedulingGrace = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the member that <see cref="Annotations.ReplaceMember"/> names. Member names are never reused, so the
    /// annotation has no effect once that member is removed.
    /// </summary>
    public static MemberHealth? Requested(Diagnosis diagnosis) =>
        diagnosis.Find(diagnosis.View.Cluster.GetAnnotation(Annotations.ReplaceMember)) is { Listed: not null } member
            ? member
            : null;

    public static IReadOnlyList<MemberName> Pending(Diagnosis diagnosis) =>
        [
            .. VolumeRules
                .WithOutdatedClass(diagnosis)
                .Prepend(Requested(diagnosis))
                .Append(Relocation.Current(diagnosis))
                .OfType<MemberHealth>()
                .Select(member => member.Name),
        ];

    /// <summary>
    /// Returns the step that starts the member's removal, or <c>null</c> if the member is not being replaced.
    /// </summary>
    public static Step.StartRemoval? Removal(Diagnosis diagnosis, MemberName member) =>
        Requested(diagnosis)?.Name == member
            ? new(member, MembershipReasons.ReplacedOnRequest, $"requested by annotation {Annotations.ReplaceMember}")
        : Relocation.Current(diagnosis)?.Name == member
            ? new(member, SpreadReasons.Relocated, "too many members shared its node or zone")
        : Pending(diagnosis).Contains(member)
            ? new(
                member,
                MembershipReasons.StorageClassChanged,
                $"its volume did not use StorageClass {diagnosis.View.Spec.Storage.StorageClassName}"
            )
        : null;

    /// <summary>
    /// Removes the member that is being replaced before adding its successor, if the successor could not join
    /// otherwise. This is necessary if the old member is down, because the store rejects new members while a voter is
    /// unreachable. It is also necessary if required anti-affinity leaves only the old member's node for the successor.
    /// <see cref="VolumeRules.DeleteLeftoverClaims"/> retains the old volume until all members are ready.
    /// </summary>
    public static Decision? RemoveFirst(Diagnosis diagnosis)
    {
        if (
            Requested(diagnosis) is not { } member
            || (diagnosis.Operation is { } operation && !HealingRules.IsPreemptible(diagnosis, operation))
            || (member.Ready && !(diagnosis.AllVotersHealthy && HasNoNodeForSuccessor(diagnosis)))
        )
            return null;
        return HealingRules.QuorumRisk(diagnosis, member) is { } risk
            ? new Decision.Decline(Reason.QuorumAtRisk, $"{member.Name} cannot be replaced yet: {risk}")
            : Removal(diagnosis, member.Name)!;
    }

    /// <summary>
    /// Returns whether required anti-affinity keeps the successor from being scheduled. A member that is added only to
    /// reach spec.replicas does not count as the successor.
    /// </summary>
    static bool HasNoNodeForSuccessor(Diagnosis diagnosis) =>
        diagnosis.Voters.Count() >= diagnosis.View.Spec.Replicas
        && diagnosis.Members.Any(successor =>
            successor is { Learner: true, Pod: { } pod }
            && successor.Health.Reason == Reason.Unschedulable
            && pod.Spec.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution is [_, ..]
            && diagnosis.View.ObservedAt - Conditions.Find(pod, "PodScheduled")?.LastTransitionTime >= SchedulingGrace
        );
}
