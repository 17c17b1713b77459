using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Upgrade;
using Xunit;
using static Operator.Tests.UpgradeWorld;

namespace Operator.Tests;

public sealed class FinalizationTests
{
    static readonly UpdateWindowSpec[] ClosedWindow = [new() { Schedule = "0 0 1 6 *", DurationSeconds = 60 }];

    [Fact]
    [Tier2]
    public void An_upgrade_can_be_rolled_back_until_it_is_finalized()
    {
        using var world = new UpgradeWorld();
        Assert.Equal((1, null), (world.Status.FeatureLevel, world.Status.AvailableFeatureLevel));
        world.SetImage(Next).Settle().Run(600);
        Assert.Equal((1, 2), (world.Status.FeatureLevel, world.Status.AvailableFeatureLevel));
        Assert.Null(world.Status.AutoFinalizeTime);
        Assert.Equal("0.2.0", world.Status.Version);
        world.SetImage(Previous).Settle().AssertAllRun(Previous);
        Assert.Equal("0.1.0", world.Status.Version);
        Assert.Equal((1, null), (world.Status.FeatureLevel, world.Status.AvailableFeatureLevel));

        var pods = world.SetImage(Next).Settle().Pods;
        world.Update(update => update with { FeatureLevel = 2 }).UntilLevel(2);

        Assert.Equal(2u, world.Group.FeatureLevel);
        Assert.Equal(pods, world.Pods);
        world.Update(update => update with { FeatureLevel = 1 }).Settle();
        Assert.Single(world.Simulation.Writes.Writes, "Finalize");
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_request_that_comes_with_the_image_waits_for_the_rolling_update()
    {
        using var world = new UpgradeWorld();
        world.SetImage(Next).Update(update => update with { FeatureLevel = 2 });
        world.Until(() => world.IsBlockedBy(UpgradeReasons.FinalizationPending)).UntilLevel(2);
        Assert.Single(world.Simulation.Writes.Writes, "Finalize");
    }

    /// <summary>All members support the new level in each case, so the store would accept the request.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("a rollback awaits its window")]
    [InlineData("another image is being checked")]
    [InlineData("another default image awaits its window")]
    [InlineData("an update was rolled back")]
    [InlineData("the spec is invalid")]
    public void Nothing_is_finalized_while(string obstacle)
    {
        using var world = new UpgradeWorld();
        world.Simulation.UpgradeOperators(Next);
        world.Until(() => world.Status.AvailableFeatureLevel == 2).Settle();
        world.Update(update => update with { AutoFinalizeAfterSeconds = 300 }).Settle();
        Obstruct(world, obstacle);

        world.Run(400).Update(update => update with { FeatureLevel = 2 }).Run(60);

        Assert.Equal(2, world.Status.AvailableFeatureLevel);
        Assert.DoesNotContain("Finalize", world.Simulation.Writes.Writes);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_delay_outlasts_restarts_of_the_operator_and_of_a_member()
    {
        using var world = new UpgradeWorld();
        world.Update(update => update with { AutoFinalizeAfterSeconds = 300 }).Run(400).SetImage(Next).Settle();
        var due = world.Simulation.Now.UtcDateTime.AddSeconds(300);
        Assert.InRange(world.Status.AutoFinalizeTime!.Value, due.AddSeconds(-2), due);

        world.Run(100).Simulation.UpgradeOperators(Previous);
        world.Simulation.Delete("pods", "orders-2-0");
        Assert.Equal(1u, world.Run(190).Group.FeatureLevel);

        Assert.Equal((2, null), (world.Run(25).Status.FeatureLevel, world.Status.AutoFinalizeTime));
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void The_delay_starts_over_after_a_suspension_or_another_image(bool isSuspended)
    {
        using var world = new UpgradeWorld();
        world.Update(update => update with { AutoFinalizeAfterSeconds = 300 }).SetImage(Next).Settle().Run(200);
        if (isSuspended)
            world.Edit(spec => spec with { Suspend = true }).Run(200).Edit(spec => spec with { Suspend = false });
        else
            world.SetImage($"{Next}-fixed");

        Assert.Equal(1u, world.Settle().Run(280).Group.FeatureLevel);
        Assert.Equal(2u, world.Run(40).Group.FeatureLevel);
    }

    [Fact]
    public void A_level_that_the_image_does_not_support_is_reported_without_a_request()
    {
        using var world = new UpgradeWorld();
        world.Update(update => update with { FeatureLevel = 2 }).Run(60);

        world.AssertStalled(UpgradeReasons.FinalizationRejected);
        Assert.DoesNotContain("Finalize", world.Simulation.Writes.Writes);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_rejected_finalization_is_reported_and_retried_and_blocks_nothing_else()
    {
        using var world = new UpgradeWorld().SetImage(Next).Settle();
        world.Simulation.Store.Upgrades.Obstacle = "site west is at level 1";
        world.Update(update => update with { FeatureLevel = 2 }).Run(60);
        world.AssertStalled(UpgradeReasons.FinalizationRejected);
        Assert.Contains("site west", Assert.Single(world.Status.Blocked!).Message, StringComparison.Ordinal);
        Assert.True(world.Simulation.HasCondition(Orders, ConditionTypes.Ready, "True"));

        world.Simulation.LoseDisk(Orders, member: 2, successor: 4);
        world.Edit(spec => spec with { Replicas = 5 }).Until(() => world.Status.ReadyReplicas == 5);

        world.Simulation.Store.Upgrades.Obstacle = null;
        world.UntilLevel(2);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_shadow_is_upgraded_and_finalized()
    {
        using var world = Finalized(
            (simulation, spec) =>
            {
                simulation.Store.Etcd.Running.Add("http://etcd:2379");
                return Scenario.ShadowOf(spec, "http://etcd:2379");
            }
        );
        Assert.Equal("Shadow", world.Status.Phase);
    }

    static void Obstruct(UpgradeWorld world, string obstacle)
    {
        switch (obstacle)
        {
            case "a rollback awaits its window":
                world.Update(update => update with { Windows = ClosedWindow }).SetImage(Previous);
                break;
            case "another image is being checked":
                world.Simulation.Kubernetes.Checks.Faults[Previous] = PodState.Waiting("ContainerCreating", "");
                world.SetImage(Previous);
                break;
            case "another default image awaits its window":
                world.Update(update => update with { Windows = ClosedWindow }).Simulation.UpgradeOperators(Previous);
                break;
            case "an update was rolled back":
                world.Simulation.Kubernetes.MissingImages.Add($"{Next}-bad");
                world.Update(update => update with { OnFailure = UpdateSpec.Rollback, MemberTimeoutSeconds = 30 });
                world.SetImage($"{Next}-bad");
                break;
            default:
                world.Update(update => update with { Windows = [ClosedWindow[0] with { Schedule = "0 0 30 2 *" }] });
                break;
        }
    }
}
