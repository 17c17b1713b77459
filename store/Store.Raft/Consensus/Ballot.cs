using Store.Raft.Membership;

namespace Store.Raft.Consensus;

/// <summary>
/// Counts the votes in one election. Only the first response from each voter counts, and responses from non-voters are
/// ignored.
/// </summary>
sealed class Ballot
{
    readonly SortedDictionary<NodeId, bool> votes = [];

    public void Record(NodeId voter, bool granted) => votes.TryAdd(voter, granted);

    public VoteOutcome Outcome(MembershipConfig config)
    {
        var granted = 0;
        var rejected = 0;
        foreach (var (voter, vote) in votes)
        {
            if (!config.Voters.Contains(voter))
                continue;
            if (vote)
                granted++;
            else
                rejected++;
        }
        return Quorum.Tally(config.Voters.Count, granted, rejected);
    }
}
