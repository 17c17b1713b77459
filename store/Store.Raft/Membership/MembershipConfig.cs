using System.Collections.Immutable;

namespace Store.Raft.Membership;

/// <summary>
/// The voters and learners of a cluster. The sets are sorted so that iteration order is deterministic and a simulation
/// with the same seed is reproducible.
/// </summary>
public sealed record MembershipConfig(ImmutableSortedSet<NodeId> Voters, ImmutableSortedSet<NodeId> Learners)
{
    public static readonly MembershipConfig Empty = new([], []);

    public static MembershipConfig Of(params IEnumerable<NodeId> voters) => new([.. voters], []);

    public bool Contains(NodeId id) => Voters.Contains(id) || Learners.Contains(id);

    /// <summary>
    /// Returns the configuration that results from applying the change. Repeated changes and changes to unknown members
    /// have no effect. Applying the same sequence of changes a second time therefore produces the same configuration.
    /// </summary>
    public MembershipConfig With(ConfigChange change)
    {
        var next = change.Kind switch
        {
            ConfigChangeKind.AddVoter => new(Voters.Add(change.Node), Learners.Remove(change.Node)),
            ConfigChangeKind.AddLearner => new(Voters.Remove(change.Node), Learners.Add(change.Node)),
            ConfigChangeKind.Promote when Learners.Contains(change.Node) => new(
                Voters.Add(change.Node),
                Learners.Remove(change.Node)
            ),
            ConfigChangeKind.Remove => new(Voters.Remove(change.Node), Learners.Remove(change.Node)),
            _ => this,
        };
        // The last voter must not be removed, because a cluster without voters could never commit another membership
        // change.
        Invariant.Require(!next.Voters.IsEmpty || Voters.IsEmpty);
        return next;
    }

    public bool Equals(MembershipConfig? other) =>
        other is not null && Voters.SetEquals(other.Voters) && Learners.SetEquals(other.Learners);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (var id in Voters)
            hash.Add(id);
        foreach (var id in Learners)
            hash.Add(id);
        return hash.ToHashCode();
    }

    public override string ToString() => $"voters [{string.Join(' ', Voters)}] learners [{string.Join(' ', Learners)}]";
}
