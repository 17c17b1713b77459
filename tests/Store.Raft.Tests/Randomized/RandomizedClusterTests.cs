namespace Store.Raft.Tests;

/// <summary>Tests the safety properties in Figure 3 of the Raft paper under random faults.</summary>
[AlsoInSoak(Shard.Models)]
public sealed class RandomizedClusterTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Raft_safety_holds_under_message_loss_reordering_crashes_and_membership_changes(
        bool readsCompactedEntries
    )
    {
        var seeds = Seeds.For(fixedCount: 150, newCount: 50, soakCount: 4_000, regressions: [147886937, 179481611]);
        var committed = 0;
        Seeds.Run(seeds, seed =>
        {
            var walk = new RandomWalk(seed, readsCompactedEntries);
            walk.Run(steps: 2_500);
            Interlocked.Add(ref committed, walk.CommittedCount);
        });
        Assert.True(
            Seeds.AreChosen || committed > seeds.Count * 10,
            $"the random walks committed only {committed} entries, too few for a meaningful test"
        );
    }
}
