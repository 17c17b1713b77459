using Store.Raft;
using Store.Raft.Membership;
using Store.State.Integrity;
using Xunit;

namespace Store.State.Tests;

public sealed class StateComparisonTests
{
    static readonly NodeId One = new(1),
        Two = new(2),
        Three = new(3),
        Learner = new(9);

    [Fact]
    public void A_member_whose_hash_differs_from_the_majority_has_diverged() =>
        Assert.Equal("diverged 3, agreed 1 2", Evaluate(Voters(1, 2, 3), (One, 7), (Two, 7), (Three, 9)));

    [Fact]
    public void The_hash_of_the_leader_counts_no_more_than_the_others() =>
        Assert.Equal("diverged 1, agreed 2 3", Evaluate(Voters(1, 2, 3), (One, 9), (Two, 7), (Three, 7)));

    [Fact]
    public void A_majority_of_matching_hashes_is_enough_for_a_verdict() =>
        Assert.Equal("diverged , agreed 1 2", Evaluate(Voters(1, 2, 3), (One, 7), (Two, 7)));

    [Fact]
    public void When_two_of_three_hashes_differ_the_verdict_waits_for_the_third() =>
        Assert.Equal("diverged , agreed ", Evaluate(Voters(1, 2, 3), (One, 7), (Two, 9)));

    [Fact]
    public void A_mismatch_between_two_voters_is_undecidable() =>
        Assert.Equal("undecidable", Evaluate(Voters(1, 2), (One, 7), (Two, 9)));

    [Fact]
    public void A_learner_is_checked_but_does_not_count_toward_the_majority() =>
        Assert.Equal("diverged 9, agreed 1", Evaluate(Voters(1) with { Learners = [Learner] }, (One, 7), (Learner, 8)));

    static MembershipConfig Voters(params ulong[] ids) => MembershipConfig.Of(ids.Select(id => new NodeId(id)));

    static string Evaluate(MembershipConfig config, params (NodeId Member, ulong Hash)[] hashes)
    {
        var comparison = new StateComparison(new(5));
        foreach (var (member, hash) in hashes)
            comparison.Record(member, hash);
        var verdict = comparison.Evaluate(config);
        return verdict.Undecidable
            ? "undecidable"
            : $"diverged {string.Join(' ', verdict.Diverged.Select(id => id.Value))}, agreed"
                + $" {string.Join(' ', verdict.Agreed.Select(id => id.Value))}";
    }
}
