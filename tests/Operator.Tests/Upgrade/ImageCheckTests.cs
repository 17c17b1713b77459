using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Upgrade;
using Xunit;
using static Operator.Tests.UpgradeWorld;

namespace Operator.Tests;

public sealed class ImageCheckTests
{
    [Fact]
    [Tier2]
    public void A_new_image_is_checked_once_and_a_rollback_during_the_update_needs_no_check()
    {
        using var world = new UpgradeWorld();
        world.SetImage(Next).Until(() => world.Images.Count(image => image == Next) == 2);
        Assert.Empty(world.CheckPods);
        world.SetImage(Previous).Settle().AssertAllRun(Previous);
        Assert.Equal([Next], world.Simulation.Kubernetes.Checks.Images);
    }

    [Fact]
    [Tier2]
    public void An_incompatible_image_restarts_nothing_and_holds_back_the_changes_that_come_with_it()
    {
        using var world = Finalized();
        var pods = world.Pods;

        world.Edit(spec => spec with { Image = Previous, ImagePullPolicy = "Always" }).Run(120);

        world.AssertStalled(UpgradeReasons.ImageIncompatible);
        Assert.Equal(UpgradeReasons.ImageIncompatible, world.Simulation.ReasonOf(Orders));
        Assert.True(world.Simulation.HasCondition(Orders, ConditionTypes.Available, "True"));
        Assert.Equal(pods, world.Pods);
        world.Edit(spec => spec with { Image = Next, ImagePullPolicy = Scenario.Spec(3).ImagePullPolicy }).Settle();
        Assert.Equal(pods, world.Pods);
        Assert.Empty(world.CheckPods);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Members_are_replaced_recreated_and_added_with_the_previous_image_while_one_is_rejected()
    {
        using var world = Finalized().SetImage(Previous).Run(30);
        world.Simulation.LoseDisk(Orders, member: 2, successor: 4);
        world.Simulation.Safety.RecordDisruption();
        world.Simulation.Delete("statefulsets", "orders-1");
        world.Edit(spec => spec with { Replicas = 5 }).Until(() => world.Status.ReadyReplicas == 5);
        Assert.Equal([Next], world.Images.Distinct());
        Assert.Equal(0, world.Simulation.Store.IncompatibleStarts);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("ImagePullBackOff", nameof(Reason.ImagePullFailed))]
    [InlineData("ContainerCreating", nameof(UpgradeReasons.CheckingImage))]
    [InlineData(null, nameof(UpgradeReasons.ImageCheckFailed))]
    public void An_image_that_cannot_be_checked_restarts_nothing_until_a_new_check_passes(
        string? waiting,
        string reason
    )
    {
        using var world = new UpgradeWorld();
        var (pods, faults) = (world.Pods, world.Simulation.Kubernetes.Checks.Faults);
        faults[Next] = waiting is null ? PodState.Terminated(128, "exec format error") : PodState.Waiting(waiting, "");

        world.SetImage(Next).Run(330).AssertStalled(Reason.Named(reason));

        Assert.Equal(pods, world.Pods);
        faults.Clear();
        world.Simulation.Delete("pods", ObjectTable.KeyOf(Assert.Single(world.CheckPods)).Name);
        world.Settle().AssertAllRun(Next);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_rejected_check_pod_is_reported_and_the_check_can_be_skipped()
    {
        using var world = new UpgradeWorld();
        var pods = world.Pods;
        world.Simulation.Table.Forbidden.Add("POST pods");

        world.SetImage(Next).Run(120).AssertStalled(UpgradeReasons.ImageCheckFailed);

        Assert.Equal(pods, world.Pods);
        // The dry runs of the members' pods would be rejected too.
        world.Simulation.Table.Forbidden.Clear();
        world.Update(update => update with { SkipImageCheck = true }).Settle().AssertAllRun(Next);
        Assert.Empty(world.Simulation.Kubernetes.Checks.Images);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_that_is_down_because_of_its_image_accepts_only_a_compatible_one()
    {
        using var world = Finalized((_, spec) => spec with { Replicas = 1 });
        world.Simulation.Kubernetes.MissingImages.Add($"{Next}-bad");
        world.SetImage($"{Next}-bad").Run(120);
        Assert.True(world.Simulation.HasCondition(Orders, ConditionTypes.Available, "False"));

        Assert.True(world.SetImage(Previous).Run(120).IsBlockedBy(UpgradeReasons.ImageIncompatible));

        Assert.Equal([$"{Next}-fixed"], world.SetImage($"{Next}-fixed").Settle().Images);
        Assert.Equal(0, world.Simulation.Store.IncompatibleStarts);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_accepted_image_is_checked_again_after_a_finalization_outside_the_operator()
    {
        using var world = new UpgradeWorld().SetImage(Next).Settle();
        world.Update(update => update with { Windows = [new() { Schedule = "0 0 1 6 *", DurationSeconds = 60 }] });
        world.SetImage(Previous).Until(() => world.IsBlockedBy(Reason.OutsideUpdateWindow));

        world.Group.FeatureLevel = 2;

        world.Update(update => update with { Windows = null }).Run(60).AssertStalled(UpgradeReasons.ImageIncompatible);
        world.AssertAllRun(Next);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_failed_update_is_not_rolled_back_to_an_image_that_cannot_read_the_data()
    {
        using var world = new UpgradeWorld();
        world.Update(update => update with { OnFailure = UpdateSpec.Rollback, MemberTimeoutSeconds = 30 });
        world.SetImage(Next).Until(() => world.Images.Count(image => image == Next) == 3);
        // A member fails before the operator has seen all members ready.
        world.Simulation.StopOperators();
        Assert.Equal(Previous, world.Run(10).Status.Update!.StableImage);
        world.Group.FeatureLevel = 2;
        world.Simulation.Kubernetes.Crashing.Add("orders-1-0");
        world.Run(5).Simulation.StartOperator();

        world.Run(300).AssertAllRun(Next);

        Assert.Null(world.Status.Update!.Failed);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_finalized_cluster_rejects_the_default_image_of_an_older_operator_and_adopts_a_later_one()
    {
        using var world = new UpgradeWorld().Update(update => update with { AutoFinalizeAfterSeconds = 0 });
        world.Simulation.UpgradeOperators(Next);
        var pods = world.UntilLevel(2).Pods;

        world.Simulation.UpgradeOperators(Previous);
        world.Run(60).AssertStalled(UpgradeReasons.ImageIncompatible);
        Assert.Equal(pods, world.Pods);

        world.Simulation.UpgradeOperators($"{Next}-later");
        world.Settle().AssertAllRun($"{Next}-later");
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_suspended_cluster_runs_no_check_and_resumes_with_the_previous_image()
    {
        using var world = Finalized().SetImage(Previous).Run(30);
        world.Edit(spec => spec with { Suspend = true }).Run(60);
        Assert.Empty(world.Simulation.Table.List("pods"));

        world.Edit(spec => spec with { Suspend = false }).Run(90).AssertStalled(UpgradeReasons.ImageIncompatible);
        world.AssertAllRun(Next);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rejected_image_stays_rejected_when_the_status_is_lost(bool membersRestart)
    {
        using var world = Finalized().SetImage(Previous).Run(30);
        if (membersRestart)
            world.Simulation.RestoreWithVelero();
        else
            world.Simulation.DeleteOrphaning(Orders);

        world.Edit(spec => spec).Run(180).AssertStalled(UpgradeReasons.ImageIncompatible);

        world.AssertAllRun(Next);
        Assert.Equal(0, world.Simulation.Store.IncompatibleStarts);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_rejected_image_is_rolled_out_after_a_backup_from_before_the_finalization_is_restored()
    {
        using var world = Finalized(
            (simulation, spec) =>
            {
                simulation.Store.Backups.Buckets.Add("backups");
                return Scenario.BackedUp(spec, "backups");
            }
        );
        world.Simulation.RunUntilBackedUp(Orders);
        world.SetImage(Previous).Run(30).AssertStalled(UpgradeReasons.ImageIncompatible);

        world.Simulation.Restore(
            "back",
            new()
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        world.Until(() => world.Status.FeatureLevel == 1);
        Assert.Equal([Next], world.Images);

        // The request is still in the spec, but must not finalize the restored cluster before the rollback.
        world.Until(() => world.IsBlockedBy(UpgradeReasons.FinalizationRejected)).AssertAllRun(Previous);
        world.Update(update => update with { FeatureLevel = null }).Settle();
        Assert.Equal(1u, world.Group.FeatureLevel);
    }

    [Fact]
    public void The_pod_has_the_access_of_a_member_but_neither_its_data_nor_its_size()
    {
        var spec = Yaml.Read<StoreClusterSpec>(
            """
            image: registry.example/store:2
            auth: {rootSecretRef: {name: root}}
            resources: {requests: {cpu: 250m, memory: 8Gi}, limits: {cpu: '4', memory: 8Gi}}
            podTemplate: {spec: {imagePullSecrets: [{name: registry}], nodeSelector: {pool: store}}}
            """
        );

        var pod = ImageCheckPod.Build(new World().Bootstrapped(3).Spec(_ => spec).View(), featureLevel: 4);

        var container = Assert.Single(pod.Spec.Containers);
        Assert.Equal(
            ["/app/store", "upgrade", "check", "--feature-level=4"],
            [.. container.Command, .. container.Args]
        );
        Assert.Equal((spec.Image, null), (container.Image, container.Env));
        Assert.Equal(("registry", "store"), (pod.Spec.ImagePullSecrets[0].Name, pod.Spec.NodeSelector["pool"]));
        Assert.Empty(pod.Spec.Volumes);
        Assert.Null(pod.GetLabel(Labels.Cluster));
        var (requests, limits) = (container.Resources.Requests, container.Resources.Limits);
        Assert.Equal(
            "250m 256Mi 500m 256Mi",
            $"{requests["cpu"]} {requests["memory"]} {limits["cpu"]} {limits["memory"]}"
        );
    }
}
