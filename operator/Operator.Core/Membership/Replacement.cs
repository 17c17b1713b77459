using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;

namespace Operator.Core.Membership;

/// <summary>Members that are to be replaced although they are not lost: on request, or for a new StorageClass. Scale
/// adds the successor first and then removes the old member.</summary>
static class Replacement
{
    /// <summary>Shorter than the delay after which an unschedulable member stalls the cluster.</summary>
    static readonly TimeSpan SchedulingGrace = TimeSpan.FromSeconds(30);

    /// <summary>The member that <see cref="Annotations.ReplaceMember"/> names. Member names are never reused, so the
    /// annotation has no effect once that member is removed.</summary>
    public static MemberHealth? Requested(Diagnosis diagnosis) =>
        diagnosis.Find(diagnosis.View.Cluster.GetAnnotation(Annotations.ReplaceMember)) is { Listed: not null } member
            ? member
            : null;

    public static IReadOnlyList<MemberName> Pending(Diagnosis diagnosis) =>
        [
            .. VolumeRules
                .OfFormerClass(diagnosis)
                .Prepend(Requested(diagnosis))
                .OfType<MemberHealth>()
                .Select(member => member.Name),
        ];

    /// <summary>Null for a member that is not being replaced.</summary>
    public static Step.StartRemoval? Removal(Diagnosis diagnosis, MemberName member) =>
        Requested(diagnosis)?.Name == member
            ? new(member, MembershipReasons.ReplacedOnRequest, $"annotation {Annotations.ReplaceMember} named it")
        : Pending(diagnosis).Contains(member)
            ? new(
                member,
                MembershipReasons.StorageClassChanged,
                $"its volume was not of StorageClass {diagnosis.View.Spec.Storage.StorageClassName}"
            )
        : null;

    /// <summary>Removes the requested member before its successor has joined, if the successor cannot join otherwise:
    /// the store adds no member while a voter is down, and with required anti-affinity the successor may need the old
    /// member's node. <see cref="VolumeRules.Leftover"/> keeps the old volume until all are ready.</summary>
    public static Decision? RemoveFirst(Diagnosis diagnosis)
    {
        if (
            Requested(diagnosis) is not { } member
            || (diagnosis.Operation is { } operation && !HealingRules.GivesWay(diagnosis, operation))
            || (member.Ready && !(diagnosis.AllVotersHealthy && HasNoNodeForSuccessor(diagnosis)))
        )
            return null;
        return HealingRules.Endangered(diagnosis, member) is { } danger
            ? new Decision.Decline(Reason.QuorumAtRisk, $"{member.Name} cannot be replaced yet: {danger}")
            : Removal(diagnosis, member.Name)!;
    }

    /// <summary>Only for a surplus member: one that is added to reach spec.replicas is not the successor.</summary>
    static bool HasNoNodeForSuccessor(Diagnosis diagnosis) =>
        diagnosis.Voters.Count() >= diagnosis.View.Spec.Replicas
        && diagnosis.Members.Any(successor =>
            successor is { Learner: true, Pod: { } pod }
            && successor.Health.Reason == Reason.Unschedulable
            && pod.Spec.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution is [_, ..]
            && diagnosis.View.ObservedAt - Conditions.Find(pod, "PodScheduled")?.LastTransitionTime >= SchedulingGrace
        );
}
