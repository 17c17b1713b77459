using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Delays the update of a StatefulSet's template until its pod is about to be restarted.</summary>
/// <remarks>
/// The OnDelete update strategy protects running pods, but a pod that is deleted for any other reason is recreated from
/// the current template. Updating all templates at once could therefore cause a quorum loss:
/// 1. The spec names an image that does not exist. orders-3 restarts and fails, and the rolling update correctly stops.
/// 2. The pod of orders-2 is deleted, evicted or preempted, and is recreated with the bad image as well.
/// 3. Two of three members are down.
/// Because the update is delayed, orders-2 still has its old template and is recreated with the working image instead.
/// </remarks>
static class StagedTemplate
{
    /// <summary>
    /// Restarts a member in two steps. First, the template is updated once a dry run shows that the new pod would be
    /// admitted. The next reconcile repeats all checks and then deletes the pod. If something else deletes the pod
    /// between these steps, the member is just updated slightly earlier than planned.
    /// </summary>
    public static Decision Restart(Diagnosis diagnosis, MemberHealth member, string cause)
    {
        if (ClaimState.StopBlocker(member) is { } lost)
            return new Decision.Decline(Reason.VolumeDeleting, $"{lost}, so the pod is not restarted");
        if (CertificateRules.CheckSecrets(diagnosis, member) is { } problem)
            return new Decision.Decline(problem.Reason, problem.Message);
        var rendered = DesiredStatefulSet.Member(
            diagnosis.View,
            member.Name,
            DesiredStatefulSet.BootstrapModeOf(diagnosis.View, member),
            member.StatefulSet
        );
        return PodDryRun.Check(diagnosis.View, member, rendered)
            ?? ChildObject.Ensure(rendered, [member.StatefulSet!])
            ?? new Step.DeletePod(member.Pod!, cause);
    }

    /// <summary>
    /// Returns whether a StatefulSet must keep its template and all other settings until its pod is restarted (see
    /// <see cref="Restart"/>).
    /// </summary>
    /// <remarks>
    /// A change of the <see cref="BootstrapMode"/> is never deferred, even though the bootstrap flags are part of the
    /// template (see <see cref="RenderExisting"/>). Such a change affects only a single member that has just joined.
    /// </remarks>
    public static bool IsDeferred(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        member.StatefulSet is not null
        && !member.HasDesiredTemplate
        && BootstrapMode.FromAnnotations(member.StatefulSet) == mode
        && (!CanReplaceTemplate(diagnosis, member) || CertificateRules.CheckSecrets(diagnosis, member) is not null);

    /// <summary>
    /// Renders a missing StatefulSet, either for a new member or for a member whose StatefulSet was deleted. The stable
    /// template is used by default. The desired template is used only if the member's pod has already run it or another
    /// member is ready with it.
    /// </summary>
    /// <remarks>
    /// Using the stable template prevents the following failure:
    /// 1. The spec names an image that does not exist. orders-3 restarts and fails.
    /// 2. orders-3 also loses its disk, and orders-4 is added to replace it.
    /// 3. With the same image, orders-4 would fail too, leaving only two members until the spec is corrected.
    /// </remarks>
    public static V1StatefulSet RenderMissing(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        EffectiveSpec.StableFingerprint(diagnosis.View, member.DesiredTemplate) is not null
        && member.RunningTemplate != member.DesiredTemplate
        && !diagnosis.Members.Any(other => other is { HasDesiredTemplate: true, Outdated: false, Ready: true })
            ? DesiredStatefulSet.FromStableSpec(diagnosis.View, member.Name, mode, set: null)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, set: null);

    /// <summary>
    /// Renders a StatefulSet that has drifted while its update is deferred. It uses the stable template, so that
    /// correcting drift does not spread a failing update.
    /// </summary>
    public static V1StatefulSet RenderDrifted(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        EffectiveSpec.StableFingerprint(diagnosis.View, member.DesiredTemplate) is not null
        && member.RunningTemplate != member.DesiredTemplate
            ? DesiredStatefulSet.FromStableSpec(diagnosis.View, member.Name, mode, member.StatefulSet)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.StatefulSet);

    /// <summary>
    /// Renders an existing StatefulSet. A StatefulSet that has the stable template keeps that template when its
    /// bootstrap mode changes. In all other cases, the StatefulSet is rendered from the current spec, because no other
    /// spec is available.
    /// </summary>
    public static V1StatefulSet RenderExisting(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        BootstrapMode.FromAnnotations(member.StatefulSet!) != mode
            ? RenderCurrent(diagnosis, member, mode)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.StatefulSet);

    /// <summary>Renders an existing StatefulSet from the stable spec if it has that template.</summary>
    public static V1StatefulSet RenderCurrent(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        HasStableTemplate(diagnosis, member)
            ? DesiredStatefulSet.FromStableSpec(diagnosis.View, member.Name, mode, member.StatefulSet)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.StatefulSet);

    /// <summary>
    /// Returns whether the StatefulSet's current template can be replaced immediately, which is true in these cases:
    /// - The pod already runs the desired template, because the spec was reverted before the pod was restarted.
    /// - No pod can be created from the current template, because Kubernetes rejects it.
    /// - No pod of any member was created from the current template, which is not the stable one, and the desired
    ///   template has changed again.
    /// - The member is not ready, and its pod is not about to start from the stable template. In addition, no other
    ///   member may be running the current template, and all members with the desired template must be ready.
    /// </summary>
    static bool CanReplaceTemplate(Diagnosis diagnosis, MemberHealth member)
    {
        if (member is { Pod: not null, Outdated: false } or { Pod: null, Health.State: MemberState.Failed })
            return true;
        if (
            member.Pod is not null
            && member.CurrentTemplate != member.RunningTemplate
            && !IsRunningOnOtherMember(diagnosis, member, member.CurrentTemplate)
            && !HasStableTemplate(diagnosis, member)
        )
            return true;
        var others = diagnosis.Members.Where(other => other.Name != member.Name);
        return !member.Ready
            && !IsStartingFromStable(diagnosis, member)
            && !IsRunningOnOtherMember(diagnosis, member, member.RunningTemplate ?? member.CurrentTemplate)
            && others.All(other => !other.HasDesiredTemplate || other is { Ready: true, Outdated: false });
    }

    /// <summary>
    /// Returns whether the member is starting from the stable template. <see cref="RestartRules.RestartStuckPod"/>
    /// handles a pod that fails to start, and a pod that is never created is detected by a timeout.
    /// </summary>
    static bool IsStartingFromStable(Diagnosis diagnosis, MemberHealth member) =>
        HasStableTemplate(diagnosis, member)
        && (
            member.Pod is not null
            || diagnosis.View.ObservedAt - member.StatefulSet!.Metadata.CreationTimestamp < PodHealth.StuckAfter
        );

    /// <summary>
    /// Returns whether restarting a stuck pod may help, given that the desired template is not yet known to work.
    /// </summary>
    /// <remarks>
    /// A restart can make an outage worse:
    /// 1. The spec names an image that does not exist. orders-3 restarts and fails.
    /// 2. The node of orders-1 fails, so the cluster has no quorum and orders-2 is running but not ready.
    ///    Alternatively, the pod of orders-2 was preempted and is pending while orders-1 is running.
    /// 3. Restarting orders-2 with the bad image would leave no working member.
    /// A restart does help if no pod with the stuck pod's template is running, including the stuck pod itself. In that
    /// case, the bad template is replaced even without a quorum.
    /// </remarks>
    public static bool RestartMayHelp(Diagnosis diagnosis, MemberHealth member)
    {
        var others = diagnosis.Members.Where(other =>
            other is { HasDesiredTemplate: true, Outdated: false } && other.Name != member.Name
        );
        return PodHealth.IsRunning(member.Pod!)
            ? !others.Any(other => other.Pod is { } pod && PodHealth.CannotStart(pod, other.Name))
            : !IsRunningOnOtherMember(diagnosis, member, member.RunningTemplate)
                || others.All(other =>
                    other.Pod is { } pod && PodHealth.IsRunning(pod) && !PodHealth.IsOverdue(diagnosis, other)
                );
    }

    static bool HasStableTemplate(Diagnosis diagnosis, MemberHealth member) =>
        EffectiveSpec.IsStableTemplate(diagnosis.View, member.CurrentTemplate, member.DesiredTemplate);

    static bool IsRunningOnOtherMember(Diagnosis diagnosis, MemberHealth member, string? template) =>
        diagnosis.Members.Any(other =>
            other.Name != member.Name
            && other is { Pod: { } pod }
            && other.RunningTemplate == template
            && PodHealth.IsRunning(pod)
        );
}
