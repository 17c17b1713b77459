using Xunit;

namespace Store.Simulation.Tests;

/// <summary>Simulates replication between two clusters.</summary>
public sealed class PairTests
{
    static readonly int[] Regressions = [694240383, 179479140, 489210991, 388995252, 316834211, 641898683];

    [Theory]
    [InlineData(PairScenario.Switchover)]
    [InlineData(PairScenario.Failover)]
    [InlineData(PairScenario.Move)]
    [AlsoInSoak(Shard.ReplicationSimulation)]
    public void Two_clusters_maintain_all_guarantees_under_faults(PairScenario scenario) =>
        Seeds.Run(Seeds.For(fixedCount: 1, newCount: 1, soakCount: 150, Regressions), seed => World.Run(
                new()
                {
                    Seed = seed,
                    Pair = scenario,
                    // The divisors are independent of the other choices that are derived from the seed.
                    Slices = seed % 11 % 2 == 1,
                    Tenants = scenario != PairScenario.Move && seed % 17 % 3 == 2,
                }
            ));

    [Fact]
    [Soak(Shard.ReplicationSimulation)]
    public void The_simulation_exercises_every_event_of_replication()
    {
        var unseen = typeof(PairReport).GetProperties().ToList();
        for (var seed = 1; seed <= 50 && unseen.Count > 0; seed++)
        {
            var scenario = seed % 2 == 0 ? PairScenario.Move : PairScenario.Failover;
            var report = World
                .Run(
                    new()
                    {
                        Seed = seed,
                        Pair = scenario,
                        Slices = seed % 4 == 1,
                    }
                )
                .Pair;
            unseen.RemoveAll(counter => (int)counter.GetValue(report)! > 0);
        }
        Assert.Empty(unseen);
    }

    [Fact]
    [Tier2]
    public void The_simulation_is_deterministic_for_a_given_seed()
    {
        var options = new SimulationOptions { Seed = Seeds.One(), Pair = PairScenario.Failover };
        Assert.Equal(World.Run(options), World.Run(options));
    }
}
