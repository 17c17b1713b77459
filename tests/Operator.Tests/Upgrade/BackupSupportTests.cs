using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Upgrade;
using Xunit;
using static Operator.Tests.UpgradeWorld;

namespace Operator.Tests;

/// <summary>Tests the backup settings that version 0.1.0, which supports only feature level 1, does not know.</summary>
public sealed class BackupSupportTests
{
    [Theory]
    [InlineData("target: {s3: {bucket: one}}, second: {s3: {bucket: two}}", "spec.backup.second needs")]
    [InlineData("target: {gcs: {bucket: one}}", "spec.backup.target.gcs needs")]
    [InlineData("target: {azure: {container: one, account: shop}}", "without credentialsSecretRef needs")]
    public void A_setting_is_invalid_only_while_a_member_is_known_not_to_support_it(string settings, string expected)
    {
        var backup = Yaml.Read<BackupSpec>($"{{{settings}, unencrypted: true}}");
        string? Validate(int? level, int? available) =>
            SpecValidation.Check(
                Planner.Features,
                new World()
                    .Spec(spec => spec with { Backup = backup })
                    .Status(status => status with { FeatureLevel = level, AvailableFeatureLevel = available })
                    .Cluster()
            );

        Assert.Contains(expected, Validate(level: 1, available: null), StringComparison.Ordinal);
        Assert.Null(Validate(level: 1, available: 2));
        Assert.Null(Validate(level: 2, available: null));
        Assert.Null(Validate(level: null, available: null));
    }

    [Fact]
    [Tier2]
    public void A_second_location_waits_for_the_upgrade_and_then_holds_back_a_rollback()
    {
        using var world = new UpgradeWorld(BackedUp);
        var pods = world.Pods;
        world.Edit(WithSecond).Run(30).AssertStalled(Reason.InvalidSpec);
        Assert.Equal(pods, world.Pods);

        world.Simulation.UpgradeOperators(Next);
        world.Until(() => world.Status.SecondBackup is not null).Settle();
        Assert.Equal(1, world.Status.FeatureLevel);

        // A member that has not started has published no level, which must not count as an old version.
        pods = world.Pods;
        world.Edit(spec => spec with { Replicas = 3 });
        world.Until(() => world.IsBlockedBy(Reason.InvalidSpec) || world.Status.ReadyReplicas == 3);
        Assert.False(world.IsBlockedBy(Reason.InvalidSpec));
        Assert.Contains(pods[0], world.Settle().Pods);

        world.SetImage(Previous).Run(30).AssertStalled(UpgradeReasons.ImageIncompatible);
        world.AssertAllRun(Next);
        Assert.Contains("does not support spec.backup.second", Ready(world), StringComparison.Ordinal);

        world.Edit(spec => spec with { Backup = spec.Backup! with { Second = null } }).Settle().AssertAllRun(Previous);
    }

    [Fact]
    [Tier2]
    public void A_new_cluster_with_an_old_image_reports_the_second_location_and_backs_up_to_the_first()
    {
        using var simulation = new Simulation();
        simulation.Apply(Orders, WithSecond(BackedUp(simulation, Scenario.Spec(1))));
        simulation.Run(TimeSpan.FromMinutes(1));

        Assert.Equal(Reason.InvalidSpec, simulation.ReasonOf(Orders));
        var pod = Assert.Single(simulation.Table.List("pods")).ToJsonString();
        Assert.DoesNotContain("--second-", pod, StringComparison.Ordinal);
        Assert.NotNull(simulation.Cluster(Orders).Status!.Backup?.RecoverableUntil);
    }

    static string Ready(UpgradeWorld world) => world.Simulation.Condition(Orders, ConditionTypes.Ready)!.Message;

    static StoreClusterSpec BackedUp(Simulation simulation, StoreClusterSpec spec)
    {
        simulation.Store.Backups.Buckets.UnionWith(["backups", "offsite"]);
        return Scenario.BackedUp(spec with { Replicas = 1 }, "backups");
    }

    static StoreClusterSpec WithSecond(StoreClusterSpec spec) =>
        spec with
        {
            Backup = spec.Backup! with { Second = new() { S3 = new() { Bucket = "offsite" } } },
        };
}
