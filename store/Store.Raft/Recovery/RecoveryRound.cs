using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Recovery;

/// <summary>
/// Tracks one round of requests from a recovering member and the latest response from each intact member.
/// </summary>
/// <param name="nonce">Distinguishes this round's responses from those sent to an earlier round or process.</param>
/// <param name="term">The term that the recipients enter before they respond, or zero in the first round.</param>
/// <param name="fence">The term of the last round, or zero in the first round, which determines it.</param>
sealed class RecoveryRound(ulong nonce, Term term, Term fence)
{
    readonly SortedDictionary<NodeId, Message.RecoveryReply> replies = [];

    public Term Fence => fence;

    public Term HighestTerm => replies.Values.Max(reply => reply.Term);

    /// <summary>
    /// The voters listed in the responses. They are needed because the recovering member's own configuration may be
    /// stale.
    /// </summary>
    public IEnumerable<NodeId> ReportedVoters => replies.Values.SelectMany(reply => reply.Voters);

    public Message.RecoveryRequest Request(NodeId from, NodeId to) => new(from, to, term, nonce);

    /// <summary>
    /// Records a response. Returns the earliest end of a responder's log that contains every committed entry, or
    /// <c>null</c> if no such log is known yet.
    /// </summary>
    /// <remarks>
    /// The responses are evaluated as a hypothetical election for each responder, using that responder's configuration.
    /// A responder that could win this election has every committed entry (Raft §5.4).
    /// </remarks>
    public LogEnd? Record(Message.RecoveryReply reply)
    {
        if (reply.Nonce != nonce)
            return null;
        replies[reply.From] = reply;
        return replies.Values.Where(CouldBeElected).MinBy(each => (each.End.Term.Value, each.End.Index.Value))?.End;
    }

    bool CouldBeElected(Message.RecoveryReply candidate)
    {
        var voters = candidate.Voters;
        var votes = replies.Values.Count(reply => voters.Contains(reply.From) && candidate.End.Covers(reply.End));
        // With two voters, every quorum includes both, so a response from the other voter is sufficient.
        var needed = voters.Count == 2 && voters.Contains(candidate.To) ? 1 : Quorum.Size(voters.Count);
        return voters.Contains(candidate.From) && votes >= needed;
    }
}
