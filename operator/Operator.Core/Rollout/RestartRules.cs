using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Replication;
using Operator.Core.Tls;
using Operator.Core.Upgrade;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Restarts pods to update them to the desired template.</summary>
static class RestartRules
{
    /// <summary>
    /// Restarts a stuck pod that runs an outdated template. The pod is not serving, so the restart does not reduce
    /// availability. This rule lets a corrected image replace an image that could not be pulled, which a StatefulSet
    /// does not do automatically.
    /// A pod is not considered stuck merely because it is unready. A member that missed one request or is taking part
    /// in an election recovers quickly. Restarting that member could cause a quorum loss if the cluster has just lost
    /// another member.
    /// </summary>
    public static Decision? RestartStuckPod(Diagnosis diagnosis)
    {
        if (RolloutThrottle.ReplaceFailedImage(diagnosis) is { } correct)
            return correct;
        var stuck = diagnosis
            .Members.Where(member =>
                member is { Outdated: true, Pod.Metadata.DeletionTimestamp: null }
                && member.Health.State != MemberState.Leaving
                && PodHealth.IsStuck(member.Pod, member.Name, diagnosis.View.ObservedAt)
                && (IsSafeToRestart(diagnosis, member) || CannotBecomeSafer(diagnosis, member))
            )
            .ToList();
        // The pod was created from a manually edited template, and the edit has since been reverted. Delete the pod
        // without updating the StatefulSet. The pod must be recreated from the reverted template, even if that is an
        // older template whose update is still deferred.
        if (stuck.Find(member => member.HasForeignPod && ClaimState.StopBlocker(member) is null) is { Pod: { } pod })
            return new Step.DeletePod(pod, "its template was edited manually and the pod is stuck");
        // Skip members that have lost their disk. A new template cannot fix an empty disk, and a pod that fails to
        // start with the new template would hide the disk loss from the Heal rule.
        return
            stuck.Find(member =>
                member.Loss?.Reason != Reason.DiskLost && StagedTemplate.RestartMayHelp(diagnosis, member)
            )
                is { } old
            ? StagedTemplate.Restart(diagnosis, old, "the pod runs an outdated template and is stuck")
            : null;
    }

    /// <summary>
    /// Returns the StoreCluster's restart request once every member has restarted for it and is ready; otherwise
    /// <c>null</c>.
    /// </summary>
    public static string? Completed(Diagnosis diagnosis) =>
        diagnosis.View.IsBootstrapped
        && diagnosis.Members.All(member => member is { Ready: true, IsRestartRequested: false })
            ? diagnosis.View.Cluster.GetAnnotation(Annotations.RestartedAt)
            : null;

    /// <summary>
    /// Returns whether the member can be restarted safely. A restart is safe if the member is not part of a working
    /// quorum, or if the other voters form a quorum without it. The member list may be unavailable, because
    /// RestartStuckPod runs before the Quorum rule.
    /// </summary>
    static bool IsSafeToRestart(Diagnosis diagnosis, MemberHealth member)
    {
        if (member is { AccessError: null, Report: null or { Leader: 0 } or { Learner: true } })
            return true;
        if (diagnosis.View.Membership is not { } membership)
            return false;
        var voters = membership.Members.Count(listed => !listed.Learner);
        return diagnosis.HealthyVoters.Count(other => other.Name != member.Name) >= MemberList.Quorum(voters);
    }

    /// <summary>
    /// Returns whether every other voter is voting or permanently lost. Waiting cannot make the restart of a stuck pod
    /// safer then, because no member is added or replaced while the pod is stuck. A wrong readiness probe, for example,
    /// could otherwise never be corrected.
    /// </summary>
    static bool CannotBecomeSafer(Diagnosis diagnosis, MemberHealth stuck) =>
        diagnosis.View.Membership is not null
        && diagnosis.Voters.All(other =>
            other.Name == stuck.Name
            || other is { Ready: true } or { Loss: not null, Health.State: MemberState.Failed }
            || (
                other is { Outdated: true, Report: { Leader: not 0, Recovering: false, Rebuilding: false } }
                && other.Health.Reason == Reason.ReadinessFailed
            )
        );

    /// <summary>
    /// Performs a rolling update, one pod at a time. A pod is restarted only if every voter has been ready for the
    /// minimum time. The leader transfers leadership before its template is updated, because the transfer may be
    /// rejected for a while. This order minimizes the time during which a healthy member has an untested template.
    /// </summary>
    public static Decision? RollingUpdate(Diagnosis diagnosis)
    {
        var outdated = diagnosis.Members.Where(member => member is { Outdated: true, Ready: true }).ToList();
        var rollout = RolloutThrottle.Decide(diagnosis);
        // Only a healthy cluster adopts a new default image.
        var isHealthy = diagnosis.Operation is null && diagnosis.Members.All(member => member.Ready);
        if (outdated.Count == 0 && (rollout is null || !isHealthy))
            return RolledBack(diagnosis);
        if (diagnosis.Operation is { } operation)
            return new Decision.Decline(
                Reason.OperationInProgress,
                $"waiting for operation {operation.Kind} of {operation.Member} to complete"
            );
        if (diagnosis.Members.FirstOrDefault(member => !member.Ready) is { } waiting)
            return Wait(diagnosis, waiting);
        if (UpdateWindows.DeclineIfClosed(diagnosis.View) is { } closed)
            return closed;
        if (AwaitMinReady(diagnosis) is { } minReadyWait)
            return minReadyWait;
        // Other changes wait for the image, because they may depend on it.
        if ((rollout ?? ImageCheck.Evaluate(diagnosis.View) ?? QuotaGrowth.AwaitExpansion(diagnosis)) is { } later)
            return later;
        var next = Next(diagnosis, outdated);
        if (MemberService.IsAddressPending(diagnosis.View, next.Name))
            return MemberService.AwaitAddress(next.Name);
        if (CertificateRules.CheckSecrets(diagnosis, next) is { } problem)
            return new Decision.Decline(problem.Reason, problem.Message);
        if ((AuthRules.CheckStartable(diagnosis.View) ?? LinkRules.CheckStartable(diagnosis.View)) is { } unstartable)
            return unstartable;
        if (Math.Max(diagnosis.Voters.Count(), diagnosis.View.Spec.Replicas) > 1 && !IsSafeToRestart(diagnosis, next))
            return new Decision.Decline(
                Reason.QuorumAtRisk,
                $"cannot restart {next.Name}, because the other voters would not form a quorum"
            );
        if (SiteWaitRules.CheckRestart(diagnosis, next) is { } wouldWait)
            return wouldWait;
        if (AgentRules.CheckRestart(diagnosis.View, next) is { } lastAgent)
            return lastAgent;
        if (
            next.Name == diagnosis.Leader?.Name
            && diagnosis.Voters.Count() > 1
            && MembershipRules.TransferLeadership(diagnosis, next) is { } transfer
        )
            return transfer;
        return StagedTemplate.Restart(
            diagnosis,
            next,
            next.IsRestartRequested ? "a restart was requested" : "the pod runs an outdated template"
        );
    }

    /// <summary>
    /// Selects the next member to restart. A member whose StatefulSet already has a new template is selected first,
    /// because otherwise two members could fail together:
    /// 1. The follower orders-3 gets the new template.
    /// 2. orders-3 is elected leader, so orders-2 is selected next and gets the new template as well.
    /// 3. orders-2 restarts and fails. The pod of orders-3 is then evicted and recreated from the same faulty template.
    /// </summary>
    static MemberHealth Next(Diagnosis diagnosis, List<MemberHealth> outdated)
    {
        var ordered = outdated.OrderByDescending(member => member.CurrentTemplate != member.RunningTemplate);
        return diagnosis.View.Spec.Update.Order == UpdateSpec.ByNumber
            ? ordered.ThenBy(member => member.Name.Number).First()
            : ordered
                .ThenBy(member => member.Name == diagnosis.Leader?.Name)
                .ThenByDescending(member => member.Name.Number)
                .First();
    }

    /// <summary>
    /// Waits for the most recently restarted member. If it is not ready within the timeout, the update has failed and
    /// does not continue automatically.
    /// </summary>
    static Decision Wait(Diagnosis diagnosis, MemberHealth waiting)
    {
        var update = diagnosis.View.Spec.Update;
        if (!PodHealth.IsOverdue(diagnosis, waiting))
            return new Decision.Decline(Reason.MemberNotReady, waiting.Health.Message);
        if (
            update.OnFailure == UpdateSpec.Retry
            && IsSafeToRestart(diagnosis, waiting)
            && ClaimState.StopBlocker(waiting) is null
        )
            return new Step.DeletePod(
                waiting.Pod!,
                $"the member did not become ready within {update.MemberTimeoutSeconds} s of its restart"
            );
        return new Decision.Decline(
            Reason.UpdateFailed,
            $"{waiting.Name} did not become ready within {update.MemberTimeoutSeconds} s of its restart, so the rolling"
                + $" update is stopped until the spec changes: {waiting.Health.Message}"
        );
    }

    static Decision.Decline? RolledBack(Diagnosis diagnosis) =>
        EffectiveSpec.IsRolledBack(diagnosis.View)
            ? new Decision.Decline(
                Reason.RolledBack,
                $"{diagnosis.View.Status.Update!.Message}; rolled back to the previous template until the spec changes"
            )
            : null;

    static Decision.Decline? AwaitMinReady(Diagnosis diagnosis)
    {
        var minReady = TimeSpan.FromSeconds(diagnosis.View.Spec.Update.MinReadySeconds);
        var fresh = diagnosis.Members.FirstOrDefault(member =>
            !member.Outdated
            && PodHealth.ReadySince(member.Pod) is { } since
            && diagnosis.View.ObservedAt - since < minReady
        );
        return fresh is null
            ? null
            : new Decision.Decline(
                RolloutReasons.WaitingMinReady,
                $"waiting until {fresh.Name} has been ready for {minReady.TotalSeconds:0} s before restarting the next"
                    + $" member"
            );
    }
}
