using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Requires a majority of members to report the same member list before anything is removed or deleted.
/// </summary>
/// <remarks>
/// A single member is not trusted, even if it is the leader, because that would allow the following attack:
/// 1. An attacker compromises the leader orders-1 and makes it report a member list that contains only itself.
/// 2. orders-2 and orders-3 have StatefulSets but are not in the list, as if they had been removed manually.
/// 3. The operator deletes their StatefulSets and volumes, which hold the only data that the attacker has not yet
///    destroyed.
/// The majority is computed over both the operator's StatefulSets and the member list, so a shorter list does not
/// reduce the number of members that must agree.
/// </remarks>
static class MemberListAgreement
{
    /// <summary>
    /// Wraps a rule so that it acts only if a majority of members agree on the member list of this reconcile. Finishing
    /// an operation is exempt, because that step does not add or remove a member.
    /// </summary>
    public static Func<Diagnosis, Decision?> Require(Func<Diagnosis, Decision?> rule) =>
        diagnosis =>
        {
            var decision = rule(diagnosis);
            return
                decision is Decision.Execute { Step: not Step.FinishOperation }
                && Disagreement(diagnosis) is { } disagreement
                ? new Decision.Halt(Reason.MembersDisagree, disagreement)
                : decision;
        };

    /// <summary>
    /// Returns a message that describes the disagreement, or <c>null</c> if a majority of members agree.
    /// </summary>
    public static string? Disagreement(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var participants = Participants(diagnosis);
        // Members without a leader were not queried for their member list.
        var agreeing = participants.Count(member =>
            member.Report is { Leader: not 0 } && !view.Dissenting.ContainsKey(member.Name)
        );
        return 2 * agreeing > participants.Count
            ? null
            : $"only {agreeing} of {participants.Count} members report the same member list; no member is added or"
                + $" removed until a majority agrees. {Advice(view, participants)}";
    }

    /// <summary>
    /// Returns advice for resolving the disagreement. The advice never suggests deleting a listed member, because a
    /// member that the operator cannot reach may still serve clients and be needed for a quorum.
    /// </summary>
    static string Advice(ClusterView view, IReadOnlyList<MemberHealth> participants)
    {
        var removed = participants
            .Where(member => member is { Listed: null, Report: null, AccessError: null })
            .ToList();
        if (removed.Count > 0)
            return $"These members are not in the member list and do not respond:"
                + $" {string.Join(", ", removed.Select(member => member.Name))}. If they are permanently lost, run"
                + $" 'kubectl delete statefulset {string.Join(' ', removed.Select(member => member.Name))} -n"
                + $" {view.Namespace}'; their volumes are retained";
        var unresponsive = participants.Where(member => member.Report is not { Leader: not 0 }).ToList();
        return unresponsive.Count > 0
            ? $"These members do not respond to the operator or have no leader:"
                + $" {string.Join(", ", unresponsive.Select(member => member.Name))}. They may still be serving"
                + $" clients, so do not delete anything; check their connectivity"
            : "If this persists, a member may be compromised";
    }

    /// <summary>
    /// Returns whether the member appears in the linearizable member list that it returned itself. This proves that a
    /// quorum still considers it a member, regardless of what other members report.
    /// </summary>
    public static bool IsStillActive(Diagnosis diagnosis, MemberName member) =>
        diagnosis.View.Dissenting.GetValueOrDefault(member)?.Find(member) is not null;

    /// <summary>Returns the members that count toward the required majority.</summary>
    public static IReadOnlyList<MemberHealth> Participants(Diagnosis diagnosis) =>
        [.. diagnosis.Members.Where(member => IsParticipant(diagnosis, member))];

    /// <summary>
    /// Returns whether the member counts toward the majority: it is a voter or has a StatefulSet, and is neither
    /// joining nor leaving.
    /// </summary>
    static bool IsParticipant(Diagnosis diagnosis, MemberHealth member) =>
        diagnosis.Operation?.Member != member.Name.ToString()
        && !WasRemoved(member)
        && member.Report?.Learner != true
        && !IsKnownLearner(diagnosis.View, member)
        && (member.StatefulSet is not null || member.Voter);

    /// <summary>
    /// Returns whether the operator removed the member earlier, according to the member's PVC. The status is not used,
    /// because it may no longer record the removal or may have been stale when the StatefulSet was recreated.
    /// </summary>
    static bool WasRemoved(MemberHealth member) =>
        member is { Listed: null, Claim: { } claim } && VolumeIdentity.Of(claim) is { Removed: not null };

    /// <summary>Returns whether the operator recorded the member as a learner in an earlier reconcile.</summary>
    static bool IsKnownLearner(ClusterView view, MemberHealth member) =>
        view.Status.Members?.Any(known => known.Name == member.Name.ToString() && known.Role == "Learner") == true;
}
