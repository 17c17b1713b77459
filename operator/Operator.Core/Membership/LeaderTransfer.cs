using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>Transfers leadership as requested by the <see cref="Annotations.TransferLeader"/> annotation.</summary>
public static class LeaderTransfer
{
    /// <summary>
    /// Formats a transfer request, which is valid only for the given Raft term. The transfer itself starts a new term,
    /// so the request takes effect only once and needs no journal entry. For the same reason, the request cannot move
    /// leadership back after a later election.
    /// </summary>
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
