using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Spread;
using Operator.Core.Storage;
using Operator.Core.Workload;

namespace Operator.Core.Membership;

/// <summary>
/// Adds and removes members. These rules run after the Quorum rule, so a current member list is always available.
/// </summary>
static class MembershipRules
{
    /// <summary>
    /// The maximum number of entries by which a learner's applied index may lag behind the leader when the operator
    /// requests its promotion. The store performs its own check as well.
    /// </summary>
    const ulong MaxLearnerLag = 1000;

    /// <summary>
    /// Removes a member by transferring leadership away from it, removing it from the member list, and deleting its
    /// StatefulSet. The member's volume is retained until the other members have taken over (see
    /// <see cref="VolumeRules.DeleteLeftoverClaims"/>).
    /// </summary>
    public static Decision? Leave(Diagnosis diagnosis)
    {
        if (
            diagnosis.Operation is not { Kind: Operations.Remove } operation
            || diagnosis.Find(operation.Member) is not { } leaving
        )
            return null;
        if (leaving.Listed is { } listed)
            return HasRecovered(diagnosis, leaving)
                ? new Step.FinishOperation()
                : RemoveFromList(diagnosis, leaving, listed);
        if (MemberListAgreement.IsStillActive(diagnosis, leaving.Name))
            return new Decision.Halt(
                MembershipReasons.MemberStillActive,
                $"{leaving.Name} is reported as removed but is still an active member; its resources are not deleted"
            );
        if (leaving.StatefulSet is { Metadata.DeletionTimestamp: null } set)
            return new Step.DeleteStatefulSet(leaving.Name, set.Metadata.Uid);
        // A third-party finalizer is blocking the deletion of the StatefulSet, so the operator must delete the pod
        // directly.
        if (leaving is { StatefulSet: not null, Pod: { Metadata.DeletionTimestamp: null } left })
            return new Step.DeletePod(left, "its StatefulSet is being deleted");
        if (leaving.Pod is { } pod)
            return PodRemoval.Await(diagnosis.View, pod);
        return MarkClaim(diagnosis.View, leaving, diagnosis.View.Spec.Storage.RetentionPolicy.WhenScaled)
            ?? new Step.FinishRemoval();
    }

    /// <summary>
    /// Returns the step that marks the member's PVC, or <c>null</c> if the PVC is missing or already marked. The step
    /// is skipped if Kubernetes keeps rejecting it, so that a lost member can still be replaced. The only consequence
    /// is that the unmarked PVC is retained.
    /// </summary>
    static Decision.Execute? MarkClaim(ClusterView view, MemberHealth leaving, string removed)
    {
        if (leaving.Claim is not { Metadata.DeletionTimestamp: null } claim)
            return null;
        var desired = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!) with { Removed = removed };
        var mark = new Step.MarkClaim(claim.Metadata.Name, desired);
        return desired.Matches(claim) || view.RejectedSteps.GetValueOrDefault(mark.Identity()) is { IsPersistent: true }
            ? null
            : mark;
    }

    /// <summary>Returns whether a member that was considered lost has recovered in time and is still needed.</summary>
    static bool HasRecovered(Diagnosis diagnosis, MemberHealth leaving) =>
        IsServing(leaving)
        && diagnosis.Voters.Count() <= diagnosis.View.Spec.Replicas
        && Replacement.Requested(diagnosis)?.Name != leaving.Name;

    /// <summary>
    /// Returns whether a member that is being removed is healthy. Its <see cref="Health"/> cannot be used for this
    /// check, because that value reports only that the member is leaving.
    /// </summary>
    static bool IsServing(MemberHealth leaving) =>
        leaving is { Voter: true, Loss: null, Report.Leader: not 0 } && PodHealth.ReadySince(leaving.Pod) is not null;

    static Decision RemoveFromList(Diagnosis diagnosis, MemberHealth leaving, ListedMember listed)
    {
        var others = diagnosis.View.Membership!.Members.Count(member => !member.Learner && member.Id != listed.Id);
        var healthyOthers = diagnosis.HealthyVoters.Count(member => member.Name != leaving.Name);
        if (!listed.Learner && (others == 0 || healthyOthers < MemberList.Quorum(others)))
            // Another member has failed in the meantime and must be removed first. The Heal and Scale rules remove
            // unhealthy members before healthy ones.
            return IsServing(leaving) && diagnosis.Voters.Any(other => other.Health.State == MemberState.Failed)
                ? new Step.FinishOperation()
                : new Decision.Halt(
                    Reason.QuorumAtRisk,
                    $"without {leaving.Name}, only {healthyOthers} of {others} voters would be healthy, which is not a"
                        + $" quorum"
                );
        if (diagnosis.Leader?.Name == leaving.Name)
        {
            return TransferLeadership(diagnosis, leaving) is { } transfer
                ? transfer
                : new Decision.Halt(
                    MembershipReasons.NoLeaderCandidate,
                    $"{leaving.Name} is the leader, and no other voter is healthy enough to take over"
                );
        }

        return MarkClaim(diagnosis.View, leaving, VolumeIdentity.Leaving) ?? new RemoveMember(leaving.Name, listed.Id);
    }

    /// <summary>
    /// Cleans up after a member that was manually removed from the member list. The Scale rule then adds a replacement.
    /// </summary>
    public static Decision? RemovedExternally(Diagnosis diagnosis)
    {
        if (diagnosis.Operation is not null)
            return null;
        var removed = diagnosis.Members.FirstOrDefault(member =>
            member is { Listed: null, StatefulSet: not null }
            && !IsListedUnderOtherName(diagnosis.View.Membership!, member)
            && !MemberListAgreement.IsStillActive(diagnosis, member.Name)
        );
        return removed is null
            ? null
            : new Step.StartRemoval(
                removed.Name,
                MembershipReasons.RemovedExternally,
                "the member was removed from the member list outside the operator, for example with 'etcdctl member"
                    + " remove'"
            );
    }

    /// <summary>Returns whether the member's ID is in the member list under a different peer URL and name.</summary>
    static bool IsListedUnderOtherName(MemberList membership, MemberHealth member) =>
        member.Report is { } report && membership.Members.Any(listed => listed.Id == report.MemberId);

    /// <summary>
    /// Adds a member as a learner, and later promotes it to a voter. The promotion waits until the Templates rule has
    /// created the member's StatefulSet and the member has caught up.
    /// </summary>
    public static Decision? Join(Diagnosis diagnosis)
    {
        if (
            diagnosis.Operation is not { Kind: Operations.Add } operation
            || diagnosis.Find(operation.Member) is not { } joining
        )
            return null;
        if (joining.Voter)
            return new Step.FinishOperation();
        // The scale-up or the replacement was canceled before the member became a voter.
        if (diagnosis.Voters.Count() >= DesiredVoters(diagnosis))
            return new Step.StartRemoval(
                joining.Name,
                Reason.ScaledDown,
                "the member was no longer needed before it became a voter"
            );
        if (joining.Listed is null)
            return Add(diagnosis, joining.Name);
        if (joining.Listed is not { Started: true } || joining.Report is null)
            return (Decision?)VolumeRules.FreeCapacity(diagnosis, joining)
                ?? new Decision.Halt(
                    MembershipReasons.LearnerStarting,
                    joining.Health.Message.Length > 0 ? joining.Health.Message : $"waiting for {joining.Name} to join"
                );
        return IsCaughtUp(diagnosis, joining)
            ? new PromoteLearner(joining.Name, joining.Listed.Id)
            : new Decision.Halt(MembershipReasons.LearnerCatchingUp, $"{joining.Name} is catching up with the leader");
    }

    static Decision Add(Diagnosis diagnosis, MemberName member)
    {
        if (AddBlocker(diagnosis) is { } blocker)
            return new Decision.Halt(blocker.Reason, blocker.Message);
        if (diagnosis.View.Membership!.Members.FirstOrDefault(other => other.Learner || !other.Started) is { } pending)
            return new Decision.Halt(
                MembershipReasons.ChangePending,
                $"waiting for member {pending.Id:x} to become a voter"
            );
        return new AddLearner(member, member.PeerUrl(diagnosis.View.Namespace));
    }

    static bool IsCaughtUp(Diagnosis diagnosis, MemberHealth learner) =>
        diagnosis.Leader?.Report is { } leader && learner.Report!.AppliedIndex + MaxLearnerLag >= leader.RaftIndex;

    /// <summary>Starts adding or removing one member. Later reconciles handle any further members.</summary>
    public static Decision? Scale(Diagnosis diagnosis)
    {
        if (diagnosis.Operation is not null)
            return null;
        var listed = diagnosis.View.Membership!.Members;
        if (listed.FirstOrDefault(member => member.Name is null) is { } foreign)
            return new Decision.Halt(
                MembershipReasons.ForeignMember,
                $"member {foreign.Id:x} ({string.Join(',', foreign.PeerUrls)}) was not created by this operator; remove"
                    + $" it with 'etcdctl member remove'"
            );
        // Resume an AddMember operation that was preempted by healing, or whose record was lost along with the status.
        if (
            diagnosis.Members.FirstOrDefault(member => member.Learner) is { } unfinished
            && diagnosis.Voters.Count() < DesiredVoters(diagnosis)
        )
            return new Step.StartOperation(Operations.Add, unfinished.Name);
        var missing = diagnosis.View.Spec.Replicas - listed.Count;
        if (missing == 0 && Replacement.Pending(diagnosis) is [])
            return null;
        if (
            missing == 0
            && Replacement.Requested(diagnosis) is null
            && UpdateWindows.DeclineIfClosed(diagnosis.View) is { } closed
        )
            return closed;
        if (missing == -1 && Successor(diagnosis) is { } successor)
            return new Decision.Decline(
                Reason.MemberNotReady,
                $"the member being replaced is not removed until {successor.Name} is ready: {successor.Health.Message}"
            );
        if (missing < 0)
            return Remove(diagnosis, SelectForRemoval(diagnosis));
        return AddBlocker(diagnosis) is { } blocker
            ? new Decision.Decline(blocker.Reason, blocker.Message)
            : new Step.StartOperation(Operations.Add, MemberNumbers.Next(diagnosis.View));
    }

    /// <summary>
    /// Returns the reason why a member cannot be added, or <c>null</c> if nothing prevents it. The store rejects new
    /// members while a voter is unreachable. If a rolling update fails on a voter, that voter stays down until the spec
    /// changes. This also delays the replacement of a lost member.
    /// </summary>
    static (Reason Reason, string Message)? AddBlocker(Diagnosis diagnosis)
    {
        if (diagnosis.Voters.FirstOrDefault(voter => !voter.Ready) is not { } unready)
            return null;
        var message = $"cannot add a member while a voter is not ready: {unready.Health.Message}";
        return
            PodHealth.IsOverdue(diagnosis, unready)
            && EffectiveSpec.StableFingerprint(diagnosis.View, unready.DesiredTemplate) is not null
            ? (
                Reason.UpdateFailed,
                $"{message}. This is caused by the last spec change; correct it, or set spec.update.onFailure: Rollback"
                    + $" to return to the last working template"
            )
            : (Reason.MemberNotReady, message);
    }

    static Step.StartRemoval Remove(Diagnosis diagnosis, MemberHealth member) =>
        Replacement.Removal(diagnosis, member.Name)
        ?? new Step.StartRemoval(
            member.Name,
            Reason.ScaledDown,
            $"the cluster had more members than spec.replicas ({diagnosis.View.Spec.Replicas})"
        );

    /// <summary>
    /// Returns the new member of a replacement in progress, if that member is not ready yet. Without this check, the
    /// unready new member would be selected for removal first.
    /// </summary>
    static MemberHealth? Successor(Diagnosis diagnosis)
    {
        var former = Replacement.Pending(diagnosis);
        return former.Count == 0
            ? null
            : diagnosis.Voters.FirstOrDefault(voter => !voter.Ready && !former.Contains(voter.Name));
    }

    /// <summary>
    /// Returns the desired number of voters. It exceeds spec.replicas by one during a replacement, because the new
    /// member becomes a voter before the old one is removed.
    /// </summary>
    public static int DesiredVoters(Diagnosis diagnosis) =>
        diagnosis.View.Spec.Replicas + (Replacement.Pending(diagnosis) is [] ? 0 : 1);

    /// <summary>
    /// Selects the member whose removal is least disruptive. In order of precedence, it prefers an unhealthy member, a
    /// learner, a member whose PVC is being deleted, a member that is being replaced, a member that shares its node
    /// or zone, a follower, and the newest member.
    /// </summary>
    static MemberHealth SelectForRemoval(Diagnosis diagnosis)
    {
        var leader = diagnosis.Leader?.Name;
        var former = Replacement.Pending(diagnosis);
        return diagnosis
            .Members.Where(member => member.Listed is not null)
            .OrderBy(member => member.Ready)
            .ThenByDescending(member => member.Learner)
            .ThenByDescending(member => ClaimState.StopBlocker(member) is not null)
            .ThenByDescending(member => member.Name == Replacement.Requested(diagnosis)?.Name)
            .ThenByDescending(member => former.Contains(member.Name))
            .ThenByDescending(member => Crowding.Neighbors(diagnosis, member))
            .ThenBy(member => member.Name == leader)
            .ThenByDescending(member => member.Name.Number)
            .First();
    }

    /// <summary>
    /// Transfers leadership to the healthy voter with the highest applied index, preferring voters whose pod is up to
    /// date.
    /// </summary>
    public static MoveLeader? TransferLeadership(Diagnosis diagnosis, MemberHealth leader)
    {
        var target = diagnosis
            .HealthyVoters.Where(member => member.Name != leader.Name)
            .OrderBy(member => member.Outdated)
            .ThenByDescending(member => member.Report!.AppliedIndex)
            .ThenBy(member => member.Name.Number)
            .FirstOrDefault();
        return target is null ? null : new MoveLeader(leader.Name, target.Name, target.Listed!.Id);
    }

    /// <summary>
    /// Returns whether a member that is being added is no longer needed. The operator must stop creating the objects of
    /// such a member. If a quota rejected them, the retries would prevent the Join rule from abandoning the member.
    /// </summary>
    public static bool IsNoLongerNeeded(Diagnosis diagnosis, MemberHealth member) =>
        member is { StatefulSet: null, Voter: false }
        && diagnosis.View.Membership is not null
        && diagnosis.Operation is { Kind: Operations.Add } operation
        && operation.Member == member.Name.ToString()
        && diagnosis.Voters.Count() >= DesiredVoters(diagnosis);

    /// <summary>
    /// Halts unless the member list was read linearizably in this reconcile, which every membership change requires.
    /// </summary>
    public static Decision? RequireQuorum(Diagnosis diagnosis)
    {
        if (diagnosis.View.Membership is not null)
            return null;
        var worst = diagnosis
            .Members.Where(member => !member.Ready)
            .Select(member => member.Health.Message)
            .FirstOrDefault();
        return new Decision.Halt(
            Reason.NoQuorum,
            "cannot read the store's member list" + (worst is null ? "" : $"; {worst}")
        );
    }
}
