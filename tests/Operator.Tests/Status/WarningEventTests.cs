using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that problems that Kubernetes reports only as events appear in conditions, and only while they persist.
/// </summary>
public sealed class WarningEventTests
{
    [Fact]
    public void A_pod_that_a_quota_rejects_is_reported_with_the_field_to_set() =>
        AssertReported(
            "PodRejected",
            "set spec.resources): create Pod orders-3-0 failed",
            World(member => member.HasPod = false)
                .WarningEvent(
                    "set-3",
                    "FailedCreate",
                    "create Pod orders-3-0 failed: pods \"orders-3-0\" is forbidden: exceeded quota: small"
                )
        );

    [Fact]
    public void A_rejected_pod_is_reported() =>
        AssertReported(
            "PodRejected",
            "serviceaccount \"missing\" not found",
            World(member => member.HasPod = false)
                .WarningEvent(
                    "set-3",
                    "FailedCreate",
                    "error looking up service account shop/missing: serviceaccount \"missing\" not found"
                )
        );

    [Fact]
    public void A_missing_StorageClass_is_reported() =>
        AssertReported(
            "ProvisioningFailed",
            "storageclass.storage.k8s.io \"fast\" not found",
            World(member =>
                {
                    member.Starting();
                    member.ClaimPhase = "Pending";
                    member.Scheduled = new V1PodCondition
                    {
                        Type = "PodScheduled",
                        Status = "False",
                        Message = "pod has unbound immediate PersistentVolumeClaims",
                    };
                })
                .WarningEvent("claim-3", "ProvisioningFailed", "storageclass.storage.k8s.io \"fast\" not found")
        );

    [Fact]
    public void A_mount_failure_reports_the_missing_Secret_and_not_the_generic_timeout() =>
        AssertReported(
            "MountFailed",
            "secret \"keys\" not found",
            World(member => member.Starting())
                .WarningEvent(
                    "pod-3",
                    "FailedMount",
                    "Unable to attach or mount volumes: timed out waiting for the condition"
                )
                .WarningEvent(
                    "pod-3",
                    "FailedMount",
                    "MountVolume.SetUp failed for volume \"keys\" : secret \"keys\" not found"
                )
        );

    [Fact]
    public void An_event_about_a_resolved_problem_is_ignored()
    {
        var world = new World()
            .Bootstrapped(3)
            .WarningEvent("pod-3", "FailedMount", "secret \"keys\" not found")
            .WarningEvent("set-3", "FailedCreate", "exceeded quota");
        Assert.Equal("True", Condition(world, "Ready").Status);
    }

    [Fact]
    public void An_event_about_an_earlier_pod_with_the_same_name_is_ignored() =>
        Assert.Equal(
            "MemberNotReady",
            Condition(
                World(member => member.Starting())
                    .WarningEvent("pod-of-old", "FailedMount", "secret \"keys\" not found"),
                "Ready"
            ).Reason
        );

    [Fact]
    [Tier2]
    public void A_quota_rejection_is_found_promptly_among_many_warnings_and_polled_at_a_low_rate()
    {
        using var simulation = new Simulation();
        for (var other = 0; other < 600; other++)
            simulation.Table.Create(
                "events",
                new JsonObject
                {
                    ["metadata"] = new JsonObject
                    {
                        ["name"] = $"another-{other}",
                        ["namespace"] = Simulation.Namespace,
                    },
                    ["involvedObject"] = new JsonObject { ["uid"] = "another" },
                    ["type"] = "Warning",
                }
            );
        simulation.Kubernetes.PodRejection = "exceeded quota: small";
        simulation.Apply(Scenario.Cluster, Scenario.Spec(3));
        simulation.RunUntil(
            () => Reason(simulation) == "PodRejected",
            TimeSpan.FromSeconds(15),
            () => simulation.Describe(Scenario.Cluster)
        );
        var reads = simulation.Table.Reads["events"];
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.InRange(simulation.Table.Reads["events"] - reads, 1, 25);
        Assert.Equal("PodRejected", Reason(simulation));
        simulation.Kubernetes.PodRejection = null;
        simulation.RunUntilSettled(Scenario.Cluster);
        reads = simulation.Table.Reads["events"];
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Equal(reads, simulation.Table.Reads["events"]);
    }

    [Fact]
    public void Events_are_queried_only_for_the_blocking_object_and_only_if_the_pod_shows_no_cause()
    {
        static string? Subject(Action<MemberBuilder> change)
        {
            var view = World(change).View();
            return WarningEvent.Subject(
                new MemberName("orders", 3),
                view.StatefulSets[2],
                view.Pods.ElementAtOrDefault(2),
                view.Claims[2]
            );
        }

        Assert.Equal("set-3", Subject(member => member.HasPod = false));
        Assert.Equal("pod-3", Subject(member => member.Starting()));
        void Unscheduled(MemberBuilder member)
        {
            member.Starting();
            member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
        }
        Assert.Equal(
            "claim-3",
            Subject(member =>
            {
                Unscheduled(member);
                member.ClaimPhase = "Pending";
            })
        );
        Assert.Null(Subject(Unscheduled));
        Assert.Null(Subject(member => member.WaitingWithReason("ImagePullBackOff", "no")));
        Assert.Null(Subject(_ => { }));
    }

    [Fact]
    public void Event_queries_back_off_to_an_interval_of_at_most_30_seconds()
    {
        var (start, queries) = (Operator.Tests.World.Now, new List<int>());
        for (var second = 0; second < 140; second++)
            if (
                WarningEvent.IsDue(
                    start,
                    queries.Count == 0 ? null : start.AddSeconds(queries[^1]),
                    start.AddSeconds(second)
                )
            )
                queries.Add(second);
        Assert.Equal([5, 10, 20, 40, 70, 100, 130], queries);
    }

    static string? Reason(Simulation simulation) =>
        simulation.Cluster(Scenario.Cluster).Status?.Conditions?.Single(condition => condition.Type == "Ready").Reason;

    static World World(Action<MemberBuilder> change) => new World().Bootstrapped(3).Member(3, change);

    static void AssertReported(string reason, string expected, World world)
    {
        foreach (var (type, status) in new[] { ("Ready", "False"), ("Degraded", "True"), ("Reconciling", "True") })
        {
            var condition = Condition(world, type);
            Assert.Equal((status, reason), (condition.Status, condition.Reason));
            Assert.Contains(expected, condition.Message, StringComparison.Ordinal);
        }
    }

    static V1Condition Condition(World world, string type)
    {
        var diagnosis = Planner.Diagnose(world.View());
        return StatusReport
            .Build(diagnosis, Planner.Decide(diagnosis), error: null)
            .Conditions!.Single(condition => condition.Type == type);
    }
}
