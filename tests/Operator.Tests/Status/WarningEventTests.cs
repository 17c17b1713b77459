using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>What Kubernetes says in events alone: it has to reach conditions, and only while it is true.</summary>
public sealed class WarningEventTests
{
    [Fact]
    public void A_pod_that_a_quota_rejects_is_reported_with_the_field_to_set() =>
        Says(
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
    public void A_refused_pod_is_said() =>
        Says(
            "PodRejected",
            "serviceaccount \"nobody\" not found",
            World(member => member.HasPod = false)
                .WarningEvent(
                    "set-3",
                    "FailedCreate",
                    "error looking up service account shop/nobody: serviceaccount \"nobody\" not found"
                )
        );

    [Fact]
    public void A_StorageClass_that_does_not_exist_is_said() =>
        Says(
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
    public void Of_a_missing_Secret_its_name_is_said_and_not_that_somebody_waits_for_it() =>
        Says(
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
    public void A_complaint_about_what_has_been_overcome_is_past()
    {
        var world = new World()
            .Formed(3)
            .WarningEvent("pod-3", "FailedMount", "secret \"keys\" not found")
            .WarningEvent("set-3", "FailedCreate", "exceeded quota");
        Assert.Equal("True", Condition(world, "Ready").Status);
    }

    [Fact]
    public void A_complaint_about_an_earlier_pod_of_the_name_does_not_count() =>
        Assert.Equal(
            "MemberNotReady",
            Condition(
                World(member => member.Starting())
                    .WarningEvent("pod-of-old", "FailedMount", "secret \"keys\" not found"),
                "Ready"
            ).Reason
        );

    [Fact]
    public void What_a_quota_refuses_is_said_in_time_among_any_number_of_warnings_and_asked_about_calmly()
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
        simulation.Kubernetes.RefusesPods = "exceeded quota: small";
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
        simulation.Kubernetes.RefusesPods = null;
        simulation.RunUntilSettled(Scenario.Cluster);
        reads = simulation.Table.Reads["events"];
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Equal(reads, simulation.Table.Reads["events"]);
    }

    [Fact]
    public void Asked_about_is_what_keeps_a_member_and_nobody_whose_pod_runs_or_says_by_itself_what_is_wrong()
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
        Assert.Null(Subject(member => member.WaitsWith("ImagePullBackOff", "no")));
        Assert.Null(Subject(_ => { }));
    }

    [Fact]
    public void The_longer_something_waits_the_rarer_is_it_asked_about_and_every_half_a_minute_at_least()
    {
        var (began, asked) = (Operator.Tests.World.Now, new List<int>());
        for (var second = 0; second < 140; second++)
            if (
                WarningEvent.IsDue(
                    began,
                    asked.Count == 0 ? null : began.AddSeconds(asked[^1]),
                    began.AddSeconds(second)
                )
            )
                asked.Add(second);
        Assert.Equal([5, 10, 20, 40, 70, 100, 130], asked);
    }

    static string? Reason(Simulation simulation) =>
        simulation.Cluster(Scenario.Cluster).Status?.Conditions?.Single(condition => condition.Type == "Ready").Reason;

    static World World(Action<MemberBuilder> change) => new World().Formed(3).Member(3, change);

    static void Says(string reason, string words, World world)
    {
        foreach (var (type, status) in new[] { ("Ready", "False"), ("Degraded", "True"), ("Reconciling", "True") })
        {
            var condition = Condition(world, type);
            Assert.Equal((status, reason), (condition.Status, condition.Reason));
            Assert.Contains(words, condition.Message, StringComparison.Ordinal);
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
