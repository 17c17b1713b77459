namespace Store.Raft.Tests;

/// <summary>
/// Tests the safety properties in Figure 3 of the Raft paper under random faults. Set STORE_RAFT_SEED=n to replay one
/// seed, or STORE_RAFT_SEEDS=n to run n seeds.
/// </summary>
public sealed class RandomizedClusterTests
{
    [Fact]
    public void Raft_safety_holds_under_message_loss_reordering_crashes_and_membership_changes()
    {
        var only = Environment.GetEnvironmentVariable("STORE_RAFT_SEED");
        var count = int.Parse(Environment.GetEnvironmentVariable("STORE_RAFT_SEEDS") ?? "400");
        var seeds = only is null ? Enumerable.Range(1, count) : [int.Parse(only)];
        var committed = 0;
        foreach (var seed in seeds)
        {
            try
            {
                var walk = new RandomWalk(seed);
                walk.Run(steps: 2_500);
                committed += walk.CommittedCount;
            }
            catch (Exception e)
            {
                Assert.Fail(
                    $"seed {seed} (replay: STORE_RAFT_SEED={seed} dotnet run --project tests/Store.Raft.Tests): {e}"
                );
            }
        }
        Assert.True(
            only is not null || committed > count * 10,
            $"the random walks committed only {committed} entries, too few for a meaningful test"
        );
    }
}
