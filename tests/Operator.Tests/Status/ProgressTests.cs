using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the Stalled condition and Warning events appear only for real problems, and that a healthy status is
/// concise.
/// </summary>
public sealed class ProgressTests
{
    const string Orders = Scenario.Cluster;

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    public void Bootstrap_update_suspend_and_scaling_cause_no_warning_and_never_stall(int replicas, int seed)
    {
        using var simulation = new Simulation(seed);
        var updated = Scenario.Spec(replicas, "localhost/store:next");
        StoreClusterSpec[] specs =
        [
            Scenario.Spec(replicas),
            updated,
            updated with
            {
                Suspend = true,
            },
            updated,
            updated with
            {
                Replicas = replicas + 2,
            },
            updated,
        ];
        foreach (var spec in specs)
        {
            simulation.Apply(Orders, spec);
            RunUntil(simulation, () =>
            {
                Assert.Null(simulation.Condition(Orders, ConditionTypes.Stalled));
                return simulation.IsReconciled(Orders);
            });
            simulation.SendEvents();
        }

        Assert.NotEmpty(simulation.Table.List("events"));
        Assert.Empty(Warnings(simulation));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_pod_fault_that_resolves_within_its_grace_period_causes_no_warning()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.MissingImages.Add(Simulation.Image);
        simulation.Apply(Orders, Scenario.Spec(3));
        RunUntil(simulation, () => simulation.ReasonOf(Orders) == Reason.ImagePullFailed);
        simulation.Kubernetes.MissingImages.Clear();
        simulation.RunUntilSettled(Orders);
        simulation.SendEvents();
        Assert.Empty(Warnings(simulation));
    }

    [Fact]
    public void The_status_of_a_healthy_cluster_fits_on_one_screen()
    {
        using var simulation = Serving();
        var status = JsonNode.Parse(KubernetesJson.Serialize(simulation.Cluster(Orders).Status))!;
        Assert.True(DescribeLines(status) <= 63, $"{DescribeLines(status)} lines: {status}");
    }

    [Fact]
    public void There_are_at_most_ten_condition_types() =>
        Assert.InRange(typeof(ConditionTypes).GetFields().Length, 1, 10);

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("image", nameof(Reason.ImagePullFailed))]
    [InlineData("class", nameof(Reason.ProvisioningFailed))]
    [InlineData("admission", nameof(Reason.PodRejected))]
    [InlineData("crash", nameof(Reason.CrashLooping))]
    public void A_bootstrap_that_cannot_finish_stalls_with_its_cause_after_a_grace_period(string fault, string reason)
    {
        using var simulation = new Simulation();
        var spec = Scenario.Spec(3, "localhost/store:next");
        if (fault == "image")
            simulation.Kubernetes.MissingImages.Add(spec.Image!);
        if (fault == "class")
            simulation.Kubernetes.MissingClasses.Add("fast");
        if (fault == "admission")
            simulation.Kubernetes.PodRejection = "violates PodSecurity";
        if (fault == "crash")
            simulation.Kubernetes.Crashing.Add("orders-1-0");
        simulation.Apply(Orders, spec with { Storage = spec.Storage with { StorageClassName = "fast" } });
        simulation.Run(TimeSpan.FromSeconds(25));
        Assert.Null(simulation.Condition(Orders, ConditionTypes.Stalled));
        simulation.Run(TimeSpan.FromSeconds(75));
        Assert.Equal(Reason.Named(reason), Reasons.FromCondition(simulation.Condition(Orders, ConditionTypes.Stalled)));
        Assert.Null(simulation.Condition(Orders, ConditionTypes.Reconciling));
        simulation.SendEvents();
        Assert.Contains(Warnings(simulation), warning =>
            warning.StartsWith($"{Reason.Named(reason)}:", StringComparison.Ordinal)
        );

        // An operator restart must not change the condition's last transition time.
        var stalled = simulation.Condition(Orders, ConditionTypes.Stalled)!.LastTransitionTime;
        simulation.UpgradeOperators(simulation.DefaultImage);
        simulation.Run(TimeSpan.FromSeconds(40));
        Assert.Equal(stalled, simulation.Condition(Orders, ConditionTypes.Stalled)?.LastTransitionTime);
    }

    /// <summary>A leftover Stalled condition would fail the Helm upgrade that corrects the image.</summary>
    [Fact]
    [Tier2]
    public void A_corrected_spec_is_never_stalled_by_the_fault_of_the_previous_one()
    {
        using var simulation = Serving();
        simulation.Kubernetes.MissingImages.Add("localhost/store:typo");
        simulation.Apply(Orders, Scenario.Spec(3, "localhost/store:typo"));
        RunUntil(simulation, () => simulation.HasCondition(Orders, ConditionTypes.Stalled, "True"));
        simulation.Apply(Orders, Scenario.Spec(3));
        var generation = simulation.Cluster(Orders).Metadata.Generation;
        RunUntil(simulation, () =>
        {
            Assert.NotEqual(generation, simulation.Condition(Orders, ConditionTypes.Stalled)?.ObservedGeneration);
            return simulation.IsSettled(Orders);
        });
    }

    /// <summary>
    /// The operator repeats the pod dry run periodically. The rejection is not reported during the reconcile that
    /// repeats the dry run, but the Stalled condition must not change.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Retries_neither_restart_the_grace_period_nor_clear_Stalled()
    {
        using var simulation = Serving();
        simulation.Kubernetes.PodRejection = "violates PodSecurity";
        simulation.Apply(Orders, Scenario.Spec(3, "localhost/store:next"));
        simulation.Run(TimeSpan.FromMinutes(1));
        var stalled = simulation.Condition(Orders, ConditionTypes.Stalled);
        Assert.Equal(Reason.PodRejected, Reasons.FromCondition(stalled));
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.Equal(
            stalled!.LastTransitionTime,
            simulation.Condition(Orders, ConditionTypes.Stalled)?.LastTransitionTime
        );
    }

    [Fact]
    public void A_template_applied_during_suspension_is_not_recorded_as_the_rollback_target()
    {
        using var simulation = Serving();
        var stable = simulation.Cluster(Orders).Status!.Update;
        simulation.Apply(Orders, Scenario.Spec(3, "localhost/store:next") with { Suspend = true });
        RunUntil(simulation, () => simulation.IsReconciled(Orders));
        Assert.Equal(stable, simulation.Cluster(Orders).Status!.Update);
    }

    /// <summary>kubectl describe prints each field, and each value of a list, on its own line.</summary>
    static int DescribeLines(JsonNode? node) =>
        node switch
        {
            JsonObject fields => fields.Sum(field => 1 + DescribeLines(field.Value)),
            JsonArray items => items.Sum(item => Math.Max(1, DescribeLines(item))),
            _ => 0,
        };

    static List<string> Warnings(Simulation simulation) =>
        [
            .. simulation
                .Table.List("events")
                .Where(item => (string?)item["type"] == "Warning" && item["reportingController"] is not null)
                .Select(item => $"{item["reason"]}: {item["note"]}"),
        ];

    static Simulation Serving()
    {
        var simulation = new Simulation();
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        return simulation;
    }

    static void RunUntil(Simulation simulation, Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(10), () => simulation.Describe(Orders));
}
