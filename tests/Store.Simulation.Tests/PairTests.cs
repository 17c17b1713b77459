using Xunit;

namespace Store.Simulation.Tests;

/// <summary>
/// Simulates replication between two clusters. PAIR_SEEDS sets the number of seeds for each scenario, and
/// SIMULATION_FIRST_SEED sets the first seed.
/// </summary>
public sealed class PairTests
{
    static readonly int First = SeedTests.GetEnvironmentInt("SIMULATION_FIRST_SEED", 1);
    static readonly int Count = SeedTests.GetEnvironmentInt("PAIR_SEEDS", 4);

    [Theory]
    [InlineData(PairScenario.Switchover)]
    [InlineData(PairScenario.Failover)]
    [InlineData(PairScenario.Move)]
    public void Two_clusters_maintain_all_guarantees_under_faults(PairScenario scenario) =>
        Parallel.For(First, First + Count, seed => World.Run(
                new()
                {
                    Seed = seed,
                    Pair = scenario,
                    // The divisors are independent of the other choices that are derived from the seed.
                    Slices = seed % 11 % 2 == 1,
                    Tenants = scenario == PairScenario.Switchover && seed % 17 % 3 == 2,
                }
            ));

    [Fact]
    public void The_simulation_exercises_every_event_of_replication()
    {
        var unseen = typeof(PairReport).GetProperties().ToList();
        for (var seed = 1; seed <= 50 && unseen.Count > 0; seed++)
        {
            var scenario = seed % 2 == 0 ? PairScenario.Move : PairScenario.Failover;
            var report = World.Run(new() { Seed = seed, Pair = scenario }).Pair;
            unseen.RemoveAll(counter => (int)counter.GetValue(report)! > 0);
        }
        Assert.Empty(unseen);
    }

    [Fact]
    public void The_simulation_is_deterministic_for_a_given_seed()
    {
        var options = new SimulationOptions { Seed = First, Pair = PairScenario.Failover };
        Assert.Equal(World.Run(options), World.Run(options));
    }
}
