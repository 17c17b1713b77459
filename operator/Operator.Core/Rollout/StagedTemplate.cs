using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Holds back a StatefulSet's new template until its pod is about to be restarted.</summary>
/// <remarks>
/// OnDelete spares pods that run. One that goes for any other reason comes back from the template that is there. Were
/// all templates changed at once:
///   1. an image that nobody has is wanted; orders-3 restarts with it and fails, and nobody else is restarted, as it
///      should be;
///   2. the pod of orders-2 is deleted, evicted or preempted, and comes back with the bad image as well;
///   3. two of three are gone, and the quorum with them.
/// With its own template still there, orders-2 comes back with what served.
/// </remarks>
static class StagedTemplate
{
    /// <summary>The template first, once Kubernetes would make a pod of it; and in the next pass, which looks again,
    /// the pod. In between the pod may go by itself: then its turn was a little early.</summary>
    public static Decision Restart(Diagnosis diagnosis, MemberHealth member, string why)
    {
        if (ClaimState.LostWithPod(member) is { } lost)
            return new Decision.Decline(Reason.VolumeDeleting, $"{lost}, so it is not restarted");
        if (CertificateRules.Unmountable(diagnosis, member) is { } flaw)
            return new Decision.Decline(flaw.Reason, flaw.Message);
        var rendered = DesiredStatefulSet.Member(
            diagnosis.View,
            member.Name,
            DesiredStatefulSet.BootstrapModeOf(diagnosis.View, member),
            member.Set
        );
        return PodDryRun.Of(diagnosis.View, member, rendered)
            ?? ChildObject.Keep(rendered, [member.Set!])
            ?? new Step.DeletePod(member.Pod!, why);
    }

    /// <summary>Whether a StatefulSet keeps its template, and everything else that it was made with, until somebody
    /// restarts its pod (<see cref="Restart"/>).</summary>
    /// <remarks>Not one whose mode has to change: that cannot wait (<see cref="BootstrapMode"/>), and the mode's
    /// flags
    /// are in the template (<see cref="Current"/>). That is one member, which has just joined.</remarks>
    public static bool IsAwaited(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        member.Set is not null
        && !member.HasWantedTemplate
        && BootstrapMode.Of(member.Set) == mode
        && (!NeedsNone(diagnosis, member) || CertificateRules.Unmountable(diagnosis, member) is not null);

    /// <summary>A StatefulSet that is not there: of a member whose template went with it, or of a new one. It is made
    /// from what all served from last, unless its pod ran what is wanted, or that serves elsewhere.</summary>
    /// <remarks>
    ///   1. an image that nobody has is wanted; orders-3 restarts with it and fails;
    ///   2. its disk is lost as well, and orders-4 is to take its place;
    ///   3. with the same image it would fail as well, and two members would be left until somebody corrects the spec.
    /// </remarks>
    public static V1StatefulSet Again(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        EffectiveSpec.Former(diagnosis.View, member.Wanted) is not null
        && member.Running != member.Wanted
        && !diagnosis.Members.Any(other => other is { HasWantedTemplate: true, Outdated: false, Ready: true })
            ? DesiredStatefulSet.Former(diagnosis.View, member.Name, mode, set: null)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, set: null);

    /// <summary>For a StatefulSet that has drifted while it waits for its turn: the template from which all members
    /// last served, so that correcting drift does not spread an update that is failing.</summary>
    public static V1StatefulSet Previous(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        EffectiveSpec.Former(diagnosis.View, member.Wanted) is not null && member.Running != member.Wanted
            ? DesiredStatefulSet.Former(diagnosis.View, member.Name, mode, member.Set)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.Set);

    /// <summary>A StatefulSet that is there. One that was made from what all served from last keeps that while its
    /// mode changes; any other template can only be made from the spec as it is now.</summary>
    public static V1StatefulSet Current(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        BootstrapMode.Of(member.Set!) != mode
        && member.Held is { } held
        && held == EffectiveSpec.Former(diagnosis.View, member.Wanted)
            ? DesiredStatefulSet.Former(diagnosis.View, member.Name, mode, member.Set)
            : DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.Set);

    /// <summary>
    /// Nothing is lost with the template that is there:
    /// - its pod runs what is wanted already (the wish was taken back between template and pod);
    /// - no pod can be made from it, as what it names is refused;
    /// - neither its own pod nor anybody else's was made from it, and what is wanted has changed again;
    /// - it does not serve, nobody else runs what it runs, and all who have the wanted one serve; and it is not what
    /// served last, from which a pod is about to start.
    /// </summary>
    static bool NeedsNone(Diagnosis diagnosis, MemberHealth member)
    {
        if (member is { Pod: not null, Outdated: false } or { Pod: null, Health.State: MemberState.Failed })
            return true;
        if (member.Pod is not null && member.Held != member.Running && !IsRunByOthers(diagnosis, member, member.Held))
            return true;
        var others = diagnosis.Members.Where(other => other.Name != member.Name);
        return !member.Ready
            && !IsComingBack(diagnosis, member)
            && !IsRunByOthers(diagnosis, member, member.Running ?? member.Held)
            && others.All(other => !other.HasWantedTemplate || other is { Ready: true, Outdated: false });
    }

    /// <summary>With what all served from last. A pod that does not start is
    /// <see cref="RestartRules.RestartStuckPod"/>'s; that
    /// none is made shows after a while.</summary>
    static bool IsComingBack(Diagnosis diagnosis, MemberHealth member) =>
        member.Held is { } held
        && held == EffectiveSpec.Former(diagnosis.View, member.Wanted)
        && (
            member.Pod is not null
            || diagnosis.View.ObservedAt - member.Set!.Metadata.CreationTimestamp < PodHealth.StuckAfter
        );

    /// <summary>Whether a restart may do a stuck pod good while the wanted template has yet to run elsewhere.
    ///   1. an image that nobody has is wanted; orders-3 restarts with it and fails, as it should be;
    ///   2. the node of orders-1 dies: no quorum, so orders-2 runs, but is not ready. Or the pod of orders-2 was
    ///      preempted and waits for room, while orders-1 runs;
    ///   3. restarting orders-2 with the bad image would leave nobody.
    /// It does where the pod does not run, and nobody else's does from that template: then a bad one is replaced, even
    /// where there is no quorum.</summary>
    public static bool MayHelp(Diagnosis diagnosis, MemberHealth member)
    {
        var others = diagnosis.Members.Where(other =>
            other is { HasWantedTemplate: true, Outdated: false } && other.Name != member.Name
        );
        return PodHealth.Runs(member.Pod!)
            ? !others.Any(other => other.Pod is { } pod && PodHealth.CannotStart(pod, other.Name))
            : !IsRunByOthers(diagnosis, member, member.Running)
                || others.All(other =>
                    other.Pod is { } pod && PodHealth.Runs(pod) && !PodHealth.IsOverdue(diagnosis, other)
                );
    }

    static bool IsRunByOthers(Diagnosis diagnosis, MemberHealth member, string? template) =>
        diagnosis.Members.Any(other =>
            other.Name != member.Name && other is { Pod: { } pod } && other.Running == template && PodHealth.Runs(pod)
        );
}
