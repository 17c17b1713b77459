using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Bringing pods up to the wanted template.</summary>
static class RestartRules
{
    /// <summary>A stuck pod of an old template loses nothing by a restart. This is how a corrected image replaces one
    /// that could not be pulled, which no StatefulSet does by itself. Not being ready is not enough: a member that
    /// missed one answer to the operator, or that takes part in an election, serves again in a moment, and restarting
    /// it would take the quorum away from a cluster that has just lost one.</summary>
    public static Decision? RestartStuckPod(Diagnosis diagnosis)
    {
        if (RolloutThrottle.Correct(diagnosis) is { } correct)
            return correct;
        var stuck = diagnosis
            .Members.Where(member =>
                member is { Outdated: true, Pod.Metadata.DeletionTimestamp: null }
                && member.Health.State != MemberState.Leaving
                && PodHealth.IsStuck(member.Pod, member.Name, diagnosis.View.ObservedAt)
                && CanBeSpared(diagnosis, member)
            )
            .ToList();
        // Its StatefulSet has been restored, possibly to a template that is held back. That one is what it needs.
        if (stuck.Find(member => member.HasForeignPod && ClaimState.LostWithPod(member) is null) is { Pod: { } pod })
            return new Step.DeletePod(pod, "its template was edited, and it is stuck");
        // No template helps an empty disk, and one that does not start would hide it from the Heal rule.
        return
            stuck.Find(member => member.Loss?.Reason != Reason.DiskLost && StagedTemplate.MayHelp(diagnosis, member))
                is { } old
            ? StagedTemplate.Restart(diagnosis, old, "it runs an older template and is stuck")
            : null;
    }

    /// <summary>The StoreCluster's restart request, once every member has restarted for it and is ready.</summary>
    public static string? Completed(Diagnosis diagnosis) =>
        diagnosis.View.Formed && diagnosis.Members.All(member => member is { Ready: true, IsRestartRequested: false })
            ? diagnosis.View.Cluster.GetAnnotation(Annotations.RestartedAt)
            : null;

    /// <summary>It takes no part in a serving quorum (this rule stands above Quorum: the member list may be unread), or
    /// the others are one without it.</summary>
    static bool CanBeSpared(Diagnosis diagnosis, MemberHealth member)
    {
        if (member is { Refusal: null, Report: null or { Leader: 0 } or { Learner: true } })
            return true;
        if (diagnosis.View.Membership is not { } membership)
            return false;
        var voters = membership.Members.Count(listed => !listed.Learner);
        return diagnosis.HealthyVoters.Count(other => other.Name != member.Name) >= MemberList.Quorum(voters);
    }

    /// <summary>One pod at a time, and only while every voter serves and has served for a while. A leader hands over
    /// first and gets its template then: handing over may be refused for a while, and the shorter a serving member has
    /// a template that nobody has tried, the better.</summary>
    public static Decision? Roll(Diagnosis diagnosis)
    {
        var outdated = diagnosis.Members.Where(member => member is { Outdated: true, Ready: true }).ToList();
        var rollout = RolloutThrottle.Decide(diagnosis);
        // Another default image is taken up by who is well.
        var isWell = diagnosis.Operation is null && diagnosis.Members.All(member => member.Ready);
        if (outdated.Count == 0 && (rollout is null || !isWell))
            return RolledBack(diagnosis);
        if (diagnosis.Operation is { } operation)
            return new Decision.Decline(
                Reason.OperationInProgress,
                $"{operation.Kind} of {operation.Member} comes first"
            );
        if (diagnosis.Members.FirstOrDefault(member => !member.Ready) is { } waiting)
            return Wait(diagnosis, waiting);
        if (UpdateWindows.Closed(diagnosis.View) is { } closed)
            return closed;
        if (Soaking(diagnosis) is { } soaking)
            return soaking;
        if ((rollout ?? QuotaGrowth.Growing(diagnosis)) is { } later)
            return later;
        var next = Next(diagnosis, outdated);
        if (MemberService.IsAwaited(diagnosis.View, next.Name))
            return MemberService.Awaited(next.Name);
        if (CertificateRules.Unmountable(diagnosis, next) is { } flaw)
            return new Decision.Decline(flaw.Reason, flaw.Message);
        if (AuthRules.Unstartable(diagnosis.View) is { } unstartable)
            return unstartable;
        if (diagnosis.Voters.Count() > 1 && !CanBeSpared(diagnosis, next))
            return new Decision.Decline(
                Reason.QuorumAtRisk,
                $"without {next.Name} the other voters are no quorum, so it is not restarted"
            );
        if (
            next.Name == diagnosis.Leader?.Name
            && diagnosis.Voters.Count() > 1
            && MembershipRules.HandOver(diagnosis, next) is { } handOver
        )
            return handOver;
        return StagedTemplate.Restart(
            diagnosis,
            next,
            next.IsRestartRequested ? "a restart was requested" : "it runs an older template"
        );
    }

    /// <summary>Whoever would come back from another template already comes first. Two of them might be lost together:
    ///   1. orders-3 follows and gets the template;
    ///   2. it is elected, so orders-2 would be next, and get it as well;
    ///   3. orders-2 restarts with it and fails, and the pod of orders-3 is evicted.</summary>
    static MemberHealth Next(Diagnosis diagnosis, List<MemberHealth> outdated)
    {
        var begun = outdated.OrderByDescending(member => member.Held != member.Running);
        return diagnosis.View.Spec.Update.Order == UpdateSpec.ByNumber
            ? begun.ThenBy(member => member.Name.Number).First()
            : begun
                .ThenBy(member => member.Name == diagnosis.Leader?.Name)
                .ThenByDescending(member => member.Name.Number)
                .First();
    }

    /// <summary>The member that was restarted last has a time to come back; then the update has failed, and goes no
    /// further by itself.</summary>
    static Decision Wait(Diagnosis diagnosis, MemberHealth waiting)
    {
        var update = diagnosis.View.Spec.Update;
        if (!PodHealth.IsOverdue(diagnosis, waiting))
            return new Decision.Decline(Reason.MemberNotReady, waiting.Health.Message);
        if (
            update.OnFailure == UpdateSpec.Retry
            && CanBeSpared(diagnosis, waiting)
            && ClaimState.LostWithPod(waiting) is null
        )
            return new Step.DeletePod(
                waiting.Pod!,
                $"it did not serve within {update.MemberTimeoutSeconds} s of its restart"
            );
        return new Decision.Decline(
            Reason.UpdateFailed,
            $"{waiting.Name} does not serve {update.MemberTimeoutSeconds} s after its restart, so nobody else"
                + $" is restarted until the spec changes: {waiting.Health.Message}"
        );
    }

    static Decision.Decline? RolledBack(Diagnosis diagnosis) =>
        EffectiveSpec.IsRolledBack(diagnosis.View)
            ? new Decision.Decline(
                Reason.RolledBack,
                $"{diagnosis.View.Status.Update!.Message}; the former template is back until the spec changes"
            )
            : null;

    static Decision.Decline? Soaking(Diagnosis diagnosis)
    {
        var soak = TimeSpan.FromSeconds(diagnosis.View.Spec.Update.SoakSeconds);
        var fresh = diagnosis.Members.FirstOrDefault(member =>
            !member.Outdated
            && PodHealth.ReadySince(member.Pod) is { } since
            && diagnosis.View.ObservedAt - since < soak
        );
        return fresh is null
            ? null
            : new Decision.Decline(
                RolloutReasons.WaitingMinReady,
                $"{fresh.Name} has just begun to serve; the next member follows {soak.TotalSeconds:0} s after it"
            );
    }
}
