using Operator.Api;
using Operator.Core;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests that a restore starts above revisions that the operator can no longer observe.</summary>
public sealed class RevisionHighWaterTests
{
    [Theory]
    [InlineData(1, null)]
    [InlineData(2, 7_200_000_000L)]
    public void Only_a_majority_raises_the_mark(int responding, long? expected)
    {
        var world = new World().Bootstrapped(3);
        foreach (var number in Enumerable.Range(1, 3))
            world.Member(number, member =>
                (member.Revision, member.IsResponsive) = (7_234_567_890, number <= responding)
            );
        Assert.Equal(expected, MarkOf(world));
    }

    [Fact]
    public void The_mark_never_decreases() =>
        Assert.Equal(
            7_200_000_000,
            MarkOf(new World().Bootstrapped(3).Status(status => status with { RevisionHighWater = 7_200_000_000 }))
        );

    [Fact]
    [Tier2]
    public void A_recreated_cluster_is_restored_above_its_earlier_revisions_before_a_member_responds()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        var spec = simulation.Cluster(Scenario.Cluster).Spec;
        Restore(simulation, "first", spec, incarnation: 1);
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Safety.RecordDeletion();
        simulation.Run(TimeSpan.FromSeconds(30));

        simulation.Apply(Scenario.Cluster, spec);
        // A confirmation counts only if the StoreRestore is newer than the StoreCluster.
        simulation.Run(TimeSpan.FromSeconds(1));
        Restore(simulation, "second", spec, incarnation: 2);
        Assert.Equal([0, 1, 2], simulation.Store.Groups.Select(group => (long)group.Revision / 1_000_000_000));
    }

    static long? MarkOf(World world) =>
        StatusReport.Build(Planner.Diagnose(world.View()), world.Plan(), error: null).RevisionHighWater;

    static void Restore(Simulation simulation, string name, StoreClusterSpec spec, int incarnation)
    {
        simulation.Restore(
            name,
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Scenario.Cluster },
                From = spec.Backup!.Target,
                SafetyBackup = StoreRestoreSpec.None,
                Confirm = $"{Scenario.Cluster}@incarnation={incarnation}",
            }
        );
        simulation.RunUntilRestore(name, StoreRestoreStatus.Succeeded);
    }
}
