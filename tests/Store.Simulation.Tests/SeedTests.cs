using Xunit;

namespace Store.Simulation.Tests;

/// <summary>Simulates whole clusters under all fault types for a range of seeds.</summary>
public sealed class SeedTests
{
    [Fact]
    [AlsoInSoak(Shard.Simulation)]
    public void A_three_member_cluster_maintains_all_guarantees_under_faults() =>
        Simulate(Seeds.For(fixedCount: 3, newCount: 8, soakCount: 1_200, regressions: 147883374), members: 3);

    [Fact]
    [AlsoInSoak(Shard.Simulation)]
    public void A_five_member_cluster_maintains_all_guarantees_under_faults() =>
        Simulate(Seeds.For(fixedCount: 3, newCount: 3, soakCount: 400), members: 5);

    [Fact]
    [AlsoInSoak(Shard.Simulation)]
    public void A_cluster_with_tenants_maintains_all_guarantees_under_faults() =>
        Simulate(Seeds.For(fixedCount: 3, newCount: 3, soakCount: 300), members: 3, tenants: true);

    [Fact]
    [AlsoInSoak(Shard.Simulation)]
    public void Followers_that_catch_up_from_disk_maintain_all_guarantees_under_faults() =>
        Seeds.Run(Seeds.For(fixedCount: 3, newCount: 3, soakCount: 600), seed => World.Run(
                new()
                {
                    Seed = seed,
                    Members = seed % 5 == 0 ? 5 : 3,
                    CatchUp = true,
                }
            ));

    [Fact]
    [Soak(Shard.Simulation)]
    public void The_simulation_exercises_every_stage_of_a_tenant()
    {
        var reports = Enumerable.Range(1, 8).Select(seed => World.Run(new() { Seed = seed, Tenants = true })).ToList();
        Assert.True(reports.Sum(report => report.Tenants.Created) > 16);
        Assert.True(reports.Sum(report => report.Tenants.Removed) > 2);
        Assert.True(reports.Sum(report => report.Tenants.Batches) > 8);
        Assert.True(reports.Sum(report => report.Tenants.QuotaRejections) > 8);
    }

    [Fact]
    [Soak(Shard.Simulation)]
    public void The_simulation_slices_every_kind_of_command_and_interrupts_the_slices()
    {
        var unseen = typeof(SliceReport).GetProperties().ToList();
        for (var seed = 1; seed <= 100 && unseen.Count > 0; seed++)
        {
            var options = new SimulationOptions
            {
                Seed = seed,
                Slices = true,
                Tenants = seed % 7 == 0,
            };
            var report = World.Run(options).Slices;
            unseen.RemoveAll(counter => (int)counter.GetValue(report)! > 0);
        }
        Assert.Empty(unseen);
    }

    [Theory]
    [InlineData(1354, 3)]
    [InlineData(1469, 3)]
    [InlineData(2003, 3)]
    [InlineData(2070, 3)]
    [InlineData(4446, 3)]
    [InlineData(6098, 3)]
    [InlineData(6311, 3)]
    [InlineData(6736, 3)]
    [InlineData(1_000_262, 5)]
    [InlineData(1_001_842, 5)]
    [InlineData(1_002_494, 5)]
    [Tier2]
    public void A_seed_that_failed_in_the_past_maintains_all_guarantees(int seed, int members) =>
        World.Run(new() { Seed = seed, Members = members });

    [Fact]
    public void The_simulation_is_deterministic_for_a_given_seed()
    {
        var options = new SimulationOptions { Seed = Seeds.One(), Slices = true };
        Assert.Equal(World.Run(options), World.Run(options));
    }

    [Fact]
    [Tier2]
    public void The_simulation_injects_faults_and_makes_progress()
    {
        var reports = Enumerable.Range(1, 20).Select(seed => World.Run(new() { Seed = seed })).ToList();
        Assert.True(reports.Sum(report => report.Crashes) > 20);
        Assert.True(reports.Sum(report => report.Elections) > 40);
        Assert.True(reports.Sum(report => report.Snapshots) > 5);
        Assert.True(reports.Sum(report => report.MultiRoundSnapshots) > 5);
        Assert.True(reports.Sum(report => report.OvertakenReads) > 5);
        Assert.True(reports.Sum(report => report.Acknowledged) > 500);
        Assert.True(reports.Sum(report => report.Events) > 500);
    }

    static void Simulate(IReadOnlyList<int> seeds, int members, bool tenants = false) =>
        Seeds.Run(seeds, seed => World.Run(
                new()
                {
                    Seed = seed,
                    Members = members,
                    Tenants = tenants,
                    // The divisor is independent of the other choices that are derived from the seed.
                    Slices = seed % 11 < 3,
                }
            ));
}
