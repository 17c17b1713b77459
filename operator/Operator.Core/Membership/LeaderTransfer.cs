using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>Transfers leadership as <see cref="Annotations.TransferLeader"/> requests.</summary>
public static class LeaderTransfer
{
    /// <summary>A request names the Raft term in which it applies. The transfer starts a new term, so the request takes
    /// effect once without a journal entry, and does not pull leadership back after a later election.</summary>
    public static string Request(string member, long term) => $"{member}@{term}";

    internal static Decision? Decide(Diagnosis diagnosis)
    {
        if (
            diagnosis.View.Cluster.GetAnnotation(Annotations.TransferLeader) is not { } request
            || diagnosis.Leader is not { Report.Term: var term } leader
            || diagnosis.Voters.FirstOrDefault(voter => Request($"{voter.Name}", (long)term) == request)
                is not { } target
            || target.Name == leader.Name
        )
            return null;
        return target.Ready
            ? new MoveLeader(leader.Name, target.Name, target.Listed!.Id)
            : new Decision.Decline(
                Reason.MemberNotReady,
                $"{target.Name} cannot become the leader: {target.Health.Message}"
            );
    }
}
