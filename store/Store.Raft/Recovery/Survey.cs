namespace Store.Raft;

/// <summary>One round of requests from a recovering member, and the latest response of each intact member.</summary>
/// <param name="nonce">Distinguishes the responses from those to an earlier round or an earlier process.</param>
/// <param name="fence">The term that the recipients enter before they respond; zero in the first round.</param>
sealed class Survey(ulong nonce, Term fence)
{
    readonly SortedDictionary<NodeId, Message.RecoveryReply> replies = [];

    public Term Fence => fence;

    public Term HighestTerm => replies.Values.Max(reply => reply.Term);

    /// <summary>The voters that the responses name. The recovering member's own configuration may be stale.</summary>
    public IEnumerable<NodeId> NamedVoters => replies.Values.SelectMany(reply => reply.Voters);

    public Message.RecoveryRequest Request(NodeId from, NodeId to) => new(from, to, fence, nonce);

    /// <summary>Returns the end of a log that contains every committed entry, or null while none is known.</summary>
    /// <remarks>
    /// The responses are counted as if they were votes for one of the responders, in that member's
    /// configuration. A member that could win this election has every committed entry (Raft §5.4).
    /// </remarks>
    public LogEnd? Record(Message.RecoveryReply reply)
    {
        if (reply.Nonce != nonce)
            return null;
        replies[reply.From] = reply;
        return replies.Values.FirstOrDefault(CouldBeElected)?.End;
    }

    bool CouldBeElected(Message.RecoveryReply candidate)
    {
        var voters = candidate.Voters;
        var votes = replies.Values.Count(reply => voters.Contains(reply.From) && candidate.End.Covers(reply.End));
        // Of two voters, each one is part of every quorum, so the other one is enough.
        var needed = voters.Count == 2 && voters.Contains(candidate.To) ? 1 : Quorum.Size(voters.Count);
        return voters.Contains(candidate.From) && votes >= needed;
    }
}
