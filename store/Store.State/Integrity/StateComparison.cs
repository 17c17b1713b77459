using Store.Raft;
using Store.Raft.Membership;

namespace Store.State.Integrity;

/// <summary>
/// Compares the state hashes of the members at one log index. The hash that a majority of the voters report is
/// considered correct. A tie is inconclusive.
/// </summary>
/// <example>
/// If three voters report the hashes 7, 7 and 9, the third voter has diverged. If two voters report 7 and 9, the result
/// is inconclusive. If a single voter reports 7 and a learner reports 9, the learner has diverged.
/// </example>
public sealed class StateComparison(LogIndex index)
{
    readonly SortedDictionary<NodeId, ulong> hashes = [];

    public LogIndex Index => index;

    /// <summary>The number of members that have reported a hash.</summary>
    public int Count => hashes.Count;

    public bool HasReported(NodeId member) => hashes.ContainsKey(member);

    public void Record(NodeId member, ulong hash) => hashes[member] = hash;

    public StateVerdict Evaluate(MembershipConfig config)
    {
        var voters = config.Voters.Where(hashes.ContainsKey).ToList();
        var votes = voters
            .GroupBy(voter => hashes[voter])
            .Select(group => (Hash: group.Key, Count: group.Count()))
            .ToList();
        var majority = Quorum.Size(config.Voters.Count);
        if (votes.FirstOrDefault(vote => vote.Count >= majority) is { Count: > 0 } winner)
        {
            var present = hashes
                .Where(member => config.Contains(member.Key))
                .ToLookup(member => member.Value == winner.Hash, member => member.Key);
            return new([.. present[false]], [.. present[true]], Undecidable: false);
        }

        return new([], [], Undecidable: voters.Count == config.Voters.Count) { Disputed = votes.Count > 1 };
    }
}

/// <summary>The outcome of a <see cref="StateComparison"/>.</summary>
/// <param name="Undecidable">Whether all voters have responded and no hash has a majority.</param>
public sealed record StateVerdict(IReadOnlyList<NodeId> Diverged, IReadOnlyList<NodeId> Agreed, bool Undecidable)
{
    /// <summary>Whether voters disagree and no hash has a majority yet.</summary>
    public bool Disputed { get; init; }
}
