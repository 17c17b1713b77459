using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Requires a majority of members to report the same member list before anything is removed or
/// deleted.</summary>
/// <remarks>
/// One member is not enough, whatever it says of itself:
///   1. somebody has taken over orders-1, which leads, and has it say that it is alone in the list;
///   2. orders-2 and -3 have a StatefulSet and no place in the list, as if somebody had removed them by hand;
///   3. their StatefulSets and volumes would be deleted, and with them all that orders-1 has not destroyed yet.
/// Who has to agree is counted by what the operator made and by the list together, so that a shorter list makes no
/// majority smaller.
/// </remarks>
static class MemberListAgreement
{
    /// <summary>The rule, which does nothing unless most members have the list that this pass goes by. Who only ends an
    /// operation needs none of them: that adds and removes nobody.</summary>
    public static Func<Diagnosis, Decision?> Needed(Func<Diagnosis, Decision?> rule) =>
        diagnosis =>
        {
            var decision = rule(diagnosis);
            return decision is Decision.Act { Step: not Step.FinishOperation } && Lacks(diagnosis) is { } lack
                ? new Decision.Halt(Reason.MembersDisagree, lack)
                : decision;
        };

    /// <summary>Null when enough have it; else how many do.</summary>
    public static string? Lacks(Diagnosis diagnosis)
    {
        var (view, asked) = (diagnosis.View, Asked(diagnosis));
        // Who knows no leader was asked for no list.
        var agreeing = asked.Count(member =>
            member.Report is { Leader: not 0 } && !view.Dissenting.ContainsKey(member.Name)
        );
        return 2 * agreeing > asked.Count
            ? null
            : $"only {agreeing} of {asked.Count} members have the same member list; nobody is added or removed"
                + $" until most have. {Advice(view, asked)}";
    }

    /// <summary>Who is in the list and does not answer the operator may serve clients, and a quorum may need it: its
    /// StatefulSet stays.</summary>
    static string Advice(ClusterView view, IReadOnlyList<MemberHealth> asked)
    {
        var gone = asked.Where(member => member is { Listed: null, Report: null, Refusal: null }).ToList();
        if (gone.Count > 0)
            return $"Not in the list, and silent: {string.Join(", ", gone.Select(member => member.Name))}. If they are"
                + " gone for good, run kubectl delete statefulset"
                + $" {string.Join(' ', gone.Select(member => member.Name))} -n {view.Namespace}; their volumes stay";
        var silent = asked.Where(member => member.Report is not { Leader: not 0 }).ToList();
        return silent.Count > 0
            ? $"The operator has no answer from {string.Join(", ", silent.Select(member => member.Name))}, or they know"
                + " no leader. They may serve clients all the same: delete nothing, and see what keeps them away"
            : "Should it stay so, somebody may have taken a member over";
    }

    /// <summary>Whether a quorum tells this very member that it belongs to it: a linearizable list with its own name is
    /// proof, whatever others say.</summary>
    public static bool StillServes(Diagnosis diagnosis, MemberName member) =>
        diagnosis.View.Dissenting.GetValueOrDefault(member)?.Find(member) is not null;

    /// <summary>Those of whom most have to say the same.</summary>
    public static IReadOnlyList<MemberHealth> Asked(Diagnosis diagnosis) =>
        [.. diagnosis.Members.Where(member => IsAsked(diagnosis, member))];

    /// <summary>Voters, and whoever has a StatefulSet and is on no way in or out.</summary>
    static bool IsAsked(Diagnosis diagnosis, MemberHealth member) =>
        diagnosis.Operation?.Member != member.Name.ToString()
        && !WasRemoved(member)
        && member.Report?.Learner != true
        && !IsKnownLearner(diagnosis.View, member)
        && (member.Set is not null || member.Voter);

    /// <summary>By the operator, whose status has forgotten it since, or was behind when the StatefulSet was made
    /// again.</summary>
    static bool WasRemoved(MemberHealth member) =>
        member is { Listed: null, Claim: { } claim } && VolumeIdentity.Of(claim) is { Removed: not null };

    /// <summary>By what the operator itself wrote down when it last looked.</summary>
    static bool IsKnownLearner(ClusterView view, MemberHealth member) =>
        view.Status.Members?.Any(known => known.Name == member.Name.ToString() && known.Role == "Learner") == true;
}
