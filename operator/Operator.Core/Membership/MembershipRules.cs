using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Workload;

namespace Operator.Core.Membership;

/// <summary>Adding and removing members. All of these stand below the Quorum rule: the member list is at hand and
/// fresh.</summary>
static class MembershipRules
{
    /// <summary>How far a learner's applied index may be behind the leader's when it is offered for promotion; the
    /// store itself decides again.</summary>
    const ulong CaughtUpEntries = 1000;

    /// <summary>Removes a member: leadership away, out of the member list, then its StatefulSet. Its volume stays until
    /// others serve in its place (<see cref="VolumeRules.Leftover"/>).</summary>
    public static Decision? Leave(Diagnosis diagnosis)
    {
        if (
            diagnosis.Operation is not { Kind: Operations.Remove } operation
            || diagnosis.Find(operation.Member) is not { } leaving
        )
            return null;
        if (leaving.Listed is { } listed)
            return IsBack(diagnosis, leaving) ? new Step.FinishOperation() : LeaveList(diagnosis, leaving, listed);
        if (MemberListAgreement.StillServes(diagnosis, leaving.Name))
            return new Decision.Halt(
                MembershipReasons.MemberServes,
                $"{leaving.Name} is said to be removed, and still serves as a member; nothing of it is deleted"
            );
        if (leaving.Set is { Metadata.DeletionTimestamp: null } set)
            return new Step.DeleteStatefulSet(leaving.Name, set.Metadata.Uid);
        // Something else holds its StatefulSet back with a finalizer, and nobody ends the pod.
        if (leaving is { Set: not null, Pod: { Metadata.DeletionTimestamp: null } left })
            return new Step.DeletePod(left, "its StatefulSet is being deleted");
        if (leaving.Pod is { } pod)
            return PodRemoval.Await(diagnosis.View, pod);
        return Mark(diagnosis.View, leaving, diagnosis.View.Spec.Storage.RetentionPolicy.WhenScaled)
            ?? new Step.FinishRemoval();
    }

    /// <summary>Null when its volume says so, or there is none. Nor is it waited for where Kubernetes refuses it again
    /// and again: a volume without a mark is kept, and a lost member that nobody replaces would be worse.</summary>
    static Decision.Act? Mark(ClusterView view, MemberHealth leaving, string removed)
    {
        if (leaving.Claim is not { Metadata.DeletionTimestamp: null } claim)
            return null;
        var wanted = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!) with { Removed = removed };
        var mark = new Step.MarkClaim(claim.Metadata.Name, wanted);
        return wanted.IsOn(claim) || view.RefusedSteps.GetValueOrDefault(mark.Identity()) is { Lasts: true }
            ? null
            : mark;
    }

    /// <summary>It was considered lost, its node came back in time, and it is still wanted.</summary>
    static bool IsBack(Diagnosis diagnosis, MemberHealth leaving) =>
        Serves(leaving)
        && diagnosis.Voters.Count() <= diagnosis.View.Spec.Replicas
        && Replacement.Requested(diagnosis)?.Name != leaving.Name;

    /// <summary>Its health says no more than that it is leaving.</summary>
    static bool Serves(MemberHealth leaving) =>
        leaving is { Voter: true, Loss: null, Report.Leader: not 0 } && PodHealth.ReadySince(leaving.Pod) is not null;

    static Decision LeaveList(Diagnosis diagnosis, MemberHealth leaving, ListedMember listed)
    {
        var others = diagnosis.View.Membership!.Members.Count(member => !member.Learner && member.Id != listed.Id);
        var healthyOthers = diagnosis.HealthyVoters.Count(member => member.Name != leaving.Name);
        if (!listed.Learner && (others == 0 || healthyOthers < MemberList.Quorum(others)))
            // Another one has failed since. That one goes first: Heal and Scale take the sick before the healthy.
            return Serves(leaving) && diagnosis.Voters.Any(other => other.Health.State == MemberState.Failed)
                ? new Step.FinishOperation()
                : new Decision.Halt(
                    Reason.QuorumAtRisk,
                    $"without {leaving.Name} only {healthyOthers} of {others} voters would serve, which is no quorum"
                );
        if (diagnosis.Leader?.Name == leaving.Name)
        {
            return HandOver(diagnosis, leaving) is { } handOver
                ? handOver
                : new Decision.Halt(MembershipReasons.NoSuccessor, $"{leaving.Name} leads and no other voter serves");
        }

        return Mark(diagnosis.View, leaving, VolumeIdentity.Leaving) ?? new RemoveMember(leaving.Name, listed.Id);
    }

    /// <summary>Somebody took a member out of the list by hand: what is left of it is cleaned up, and Scale makes a new
    /// one.</summary>
    public static Decision? RemovedElsewhere(Diagnosis diagnosis)
    {
        if (diagnosis.Operation is not null)
            return null;
        var gone = diagnosis.Members.FirstOrDefault(member =>
            member is { Listed: null, Set: not null }
            && !IsListedAsAnother(diagnosis.View.Membership!, member)
            && !MemberListAgreement.StillServes(diagnosis, member.Name)
        );
        return gone is null
            ? null
            : new Step.StartRemoval(
                gone.Name,
                MembershipReasons.RemovedElsewhere,
                "it was taken out of the member list, as etcdctl member remove does"
            );
    }

    /// <summary>Its id is in the list, with an address and a name that tell nothing of it.</summary>
    static bool IsListedAsAnother(MemberList membership, MemberHealth member) =>
        member.Report is { } report && membership.Members.Any(listed => listed.Id == report.MemberId);

    /// <summary>Adds a member: learner in the list, StatefulSet (by the Templates rule, from the list), caught up,
    /// voter.</summary>
    public static Decision? Join(Diagnosis diagnosis)
    {
        if (
            diagnosis.Operation is not { Kind: Operations.Add } operation
            || diagnosis.Find(operation.Member) is not { } joining
        )
            return null;
        if (joining.Voter)
            return new Step.FinishOperation();
        // The wish was taken back before the member became a voter.
        if (diagnosis.Voters.Count() >= Wanted(diagnosis))
            return new Step.StartRemoval(
                joining.Name,
                Reason.ScaledDown,
                "it was no longer wanted before it became a voter"
            );
        if (joining.Listed is null)
            return Add(diagnosis, joining.Name);
        if (joining.Listed is not { Started: true } || joining.Report is null)
            return (Decision?)VolumeRules.MakeRoom(diagnosis, joining)
                ?? new Decision.Halt(
                    MembershipReasons.LearnerStarting,
                    joining.Health.Message.Length > 0 ? joining.Health.Message : $"waiting for {joining.Name} to join"
                );
        return CaughtUp(diagnosis, joining)
            ? new Promote(joining.Name, joining.Listed.Id)
            : new Decision.Halt(MembershipReasons.LearnerCatchingUp, $"{joining.Name} is catching up with the leader");
    }

    static Decision Add(Diagnosis diagnosis, MemberName member)
    {
        if (Hindrance(diagnosis) is { } hindrance)
            return new Decision.Halt(hindrance.Reason, hindrance.Message);
        if (diagnosis.View.Membership!.Members.FirstOrDefault(other => other.Learner || !other.Started) is { } pending)
            return new Decision.Halt(
                MembershipReasons.ChangePending,
                $"member {pending.Id:x} of the list has yet to become a voter"
            );
        return new AddLearner(member, member.PeerUrl(diagnosis.View.Namespace));
    }

    static bool CaughtUp(Diagnosis diagnosis, MemberHealth learner) =>
        diagnosis.Leader?.Report is { } leader && learner.Report!.AppliedIndex + CaughtUpEntries >= leader.RaftIndex;

    /// <summary>One member more or one fewer; the rest follows in later passes.</summary>
    public static Decision? Scale(Diagnosis diagnosis)
    {
        if (diagnosis.Operation is not null)
            return null;
        var listed = diagnosis.View.Membership!.Members;
        if (listed.FirstOrDefault(member => member.Name is null) is { } stranger)
            return new Decision.Halt(
                MembershipReasons.ForeignMember,
                $"member {stranger.Id:x} ({string.Join(',', stranger.PeerUrls)}) was not made by this"
                    + " operator; remove it with etcdctl member remove"
            );
        // Its operation gave way to a repair, or was lost with status: it goes on.
        if (
            diagnosis.Members.FirstOrDefault(member => member.Learner) is { } unfinished
            && diagnosis.Voters.Count() < Wanted(diagnosis)
        )
            return new Step.StartOperation(Operations.Add, unfinished.Name);
        var missing = diagnosis.View.Spec.Replicas - listed.Count;
        if (missing == 0 && Replacement.Pending(diagnosis) is [])
            return null;
        if (
            missing == 0
            && Replacement.Requested(diagnosis) is null
            && UpdateWindows.Closed(diagnosis.View) is { } closed
        )
            return closed;
        if (missing == -1 && Successor(diagnosis) is { } successor)
            return new Decision.Decline(
                Reason.MemberNotReady,
                $"the member that is being replaced stays until {successor.Name} is ready: {successor.Health.Message}"
            );
        if (missing < 0)
            return Remove(diagnosis, Victim(diagnosis));
        return Hindrance(diagnosis) is { } hindrance
            ? new Decision.Decline(hindrance.Reason, hindrance.Message)
            : new Step.StartOperation(Operations.Add, MemberNumbers.Next(diagnosis.View));
    }

    /// <summary>Why nobody can join; null when somebody can. The store itself admits nobody while a voter is silent.
    /// One that an update has stopped at stays so until somebody changes the spec, and a lost member's successor waits
    /// for that.</summary>
    static (Reason Reason, string Message)? Hindrance(Diagnosis diagnosis)
    {
        if (diagnosis.Voters.FirstOrDefault(voter => !voter.Ready) is not { } sick)
            return null;
        var message = $"no member is added while a voter does not serve: {sick.Health.Message}";
        return PodHealth.IsOverdue(diagnosis, sick) && EffectiveSpec.Former(diagnosis.View, sick.Wanted) is not null
            ? (
                Reason.UpdateFailed,
                $"{message}. The last change of the spec is what holds it up: correct it, or set"
                    + " spec.update.onFailure: Rollback to have back what served"
            )
            : (Reason.MemberNotReady, message);
    }

    static Step.StartRemoval Remove(Diagnosis diagnosis, MemberHealth victim) =>
        Replacement.Removal(diagnosis, victim.Name)
        ?? new Step.StartRemoval(
            victim.Name,
            Reason.ScaledDown,
            $"spec.replicas was {diagnosis.View.Spec.Replicas}, and there was one member more"
        );

    /// <summary>The successor of a member that is being replaced, while it is not ready. It would otherwise be the
    /// first to be removed.</summary>
    static MemberHealth? Successor(Diagnosis diagnosis)
    {
        var former = Replacement.Pending(diagnosis);
        return former.Count == 0
            ? null
            : diagnosis.Voters.FirstOrDefault(voter => !voter.Ready && !former.Contains(voter.Name));
    }

    /// <summary>One more than the spec says while members are replaced: the new one votes before the old one
    /// leaves.</summary>
    public static int Wanted(Diagnosis diagnosis) =>
        diagnosis.View.Spec.Replicas + (Replacement.Pending(diagnosis) is [] ? 0 : 1);

    /// <summary>Who costs least: a sick one before a healthy one, a learner before a voter, one whose volume goes with
    /// its pod or that is being replaced, the leader last, and then the youngest.</summary>
    static MemberHealth Victim(Diagnosis diagnosis)
    {
        var leader = diagnosis.Leader?.Name;
        var former = Replacement.Pending(diagnosis);
        return diagnosis
            .Members.Where(member => member.Listed is not null)
            .OrderBy(member => member.Ready)
            .ThenByDescending(member => member.Learner)
            .ThenByDescending(member => ClaimState.LostWithPod(member) is not null)
            .ThenByDescending(member => member.Name == Replacement.Requested(diagnosis)?.Name)
            .ThenByDescending(member => former.Contains(member.Name))
            .ThenBy(member => member.Name == leader)
            .ThenByDescending(member => member.Name.Number)
            .First();
    }

    /// <summary>To the healthy voter that is furthest, an up-to-date pod before one that has yet to be
    /// restarted.</summary>
    public static MoveLeader? HandOver(Diagnosis diagnosis, MemberHealth leader)
    {
        var heir = diagnosis
            .HealthyVoters.Where(member => member.Name != leader.Name)
            .OrderBy(member => member.Outdated)
            .ThenByDescending(member => member.Report!.AppliedIndex)
            .ThenBy(member => member.Name.Number)
            .FirstOrDefault();
        return heir is null ? null : new MoveLeader(leader.Name, heir.Name, heir.Listed!.Id);
    }

    /// <summary>It was to be added, and fewer are wanted since. A quota may refuse what it needs, and trying that again
    /// would keep Join from giving it up.</summary>
    public static bool IsUnwanted(Diagnosis diagnosis, MemberHealth member) =>
        member is { Set: null, Voter: false }
        && diagnosis.View.Membership is not null
        && diagnosis.Operation is { Kind: Operations.Add } operation
        && operation.Member == member.Name.ToString()
        && diagnosis.Voters.Count() >= Wanted(diagnosis);

    /// <summary>No membership is changed without having read it linearizably in this very pass.</summary>
    public static Decision? Quorum(Diagnosis diagnosis)
    {
        if (diagnosis.View.Membership is not null)
            return null;
        var worst = diagnosis
            .Members.Where(member => !member.Ready)
            .Select(member => member.Health.Message)
            .FirstOrDefault();
        return new Decision.Halt(
            Reason.NoQuorum,
            "the store's member list cannot be read" + (worst is null ? "" : $"; {worst}")
        );
    }
}
