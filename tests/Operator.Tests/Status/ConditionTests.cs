using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Storage;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the summary conditions in a common set of situations.</summary>
public sealed class ConditionTests
{
    [Theory]
    [InlineData("all are ready", "True MembersReady", "True QuorumAvailable", "absent")]
    [InlineData("one is starting", "False MemberNotReady", "True QuorumAvailable", "True Starting")]
    [InlineData("two are starting", "False NoQuorum", "False NoQuorum", "True NoQuorum")]
    [InlineData("no member responds", "False Unreachable", "Unknown Unreachable", "True Unreachable")]
    [InlineData("not bootstrapped", "False Bootstrapping", "False Bootstrapping", "absent")]
    [InlineData("cluster ID mismatch", "False ClusterIdConflict", "True QuorumAvailable", "absent")]
    [InlineData("being removed", "False RemovingMember", "True QuorumAvailable", "absent")]
    public void The_summary_conditions_describe_each_situation(
        string scenario,
        string ready,
        string available,
        string degraded
    )
    {
        var status = Report(World(scenario));
        Assert.Equal(
            (ready, available, degraded),
            (
                StatusAndReason(status, "Ready"),
                StatusAndReason(status, "Available"),
                StatusAndReason(status, "Degraded")
            )
        );
    }

    [Fact]
    public void A_cluster_whose_members_have_different_data_is_not_ready()
    {
        Assert.Equal("False ClusterIdConflict", StatusAndReason(Report(World("cluster ID mismatch")), "Ready"));
        var view = new World().Bootstrapped(3).Spec(spec => spec with { Paused = true }).View();
        var corrupt = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Alarms = [new(Reason.Corrupt, 0)] }
        );
        var diagnosis = Planner.Diagnose(view with { Reports = corrupt });
        Assert.Equal(Reason.Corrupt, ReadyCondition.Evaluate(diagnosis, Planner.Decide(diagnosis)).Reason);
    }

    /// <summary>
    /// Every member reports the alarms of the whole cluster. If the condition named the wrong member, a user might
    /// delete a healthy volume and lose data.
    /// </summary>
    [Theory]
    [InlineData(3, "orders-3 is corrupt")]
    [InlineData(0, "all members reject writes")]
    public void The_condition_names_the_corrupt_member_and_not_the_members_that_report_the_alarm(
        ulong member,
        string expected
    )
    {
        var view = new World().Bootstrapped(3).View();
        var reports = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Alarms = [new(Reason.Corrupt, member)] }
        );
        var message = StorageCondition.Evaluate(Planner.Diagnose(view with { Reports = reports })).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("orders-1", message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_Degraded_condition_reports_how_many_more_members_can_fail() =>
        Assert.Contains("0 more can fail", ConditionOf(Report(World("one is starting")), "Degraded").Message);

    /// <summary>
    /// In a single-member cluster, there is no other copy of the data from which to rebuild the member.
    /// </summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void A_single_member_with_a_deleted_PVC_gets_the_advice_to_scale_up_first(int members, bool advisesScaleUp)
    {
        var view = new World().Bootstrapped(members).View();
        view.Claims[0].Metadata.DeletionTimestamp = view.ObservedAt;
        Assert.Equal(
            advisesScaleUp,
            StorageCondition
                .Evaluate(Planner.Diagnose(view))
                .Message.Contains("set spec.replicas to 3", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Pods_within_their_termination_grace_period_are_not_lost()
    {
        StoreClusterStatus Deleted(int secondsAgo)
        {
            var world = new World().Bootstrapped(3).NoQuorum();
            for (var number = 1; number <= 3; number++)
            {
                world.Member(number, member =>
                {
                    member.Starting();
                    member.DeletingFor = TimeSpan.FromSeconds(secondsAgo);
                });
            }

            return Report(world);
        }
        Assert.Equal("False NoQuorum", StatusAndReason(Deleted(secondsAgo: -20), ConditionTypes.Available));
        Assert.Equal("False QuorumLost", StatusAndReason(Deleted(secondsAgo: 20), ConditionTypes.Available));
    }

    [Theory]
    [InlineData(null, "False QuorumLost")]
    [InlineData(5, "False QuorumLost")]
    [InlineData(90, "False NoQuorum")]
    public void A_quorum_loss_stands_while_a_new_pod_starts_on_a_recreated_PVC(int? podAgeSeconds, string expected)
    {
        var world = new World().Bootstrapped(1).NoQuorum();
        world.Member(1, member => (member.HasClaim, member.HasPod, member.IsResponsive) = (false, false, false));
        var lost = Report(world);

        world
            .Status(_ => lost)
            .Member(1, member =>
            {
                member.Starting();
                (member.HasClaim, member.HasPod) = (true, podAgeSeconds is not null);
                member.PodAge = TimeSpan.FromSeconds(podAgeSeconds ?? 0);
            });

        Assert.Equal(expected, StatusAndReason(Report(world), ConditionTypes.Ready));
    }

    [Fact]
    public void A_cluster_is_degraded_until_a_lost_member_has_a_successor()
    {
        var world = new World()
            .Bootstrapped(2)
            .Spec(spec => spec with { Replicas = 3 })
            .Status(status =>
                status with
                {
                    RemovedMembers =
                    [
                        new RemovedMemberStatus
                        {
                            Name = "orders-3",
                            Reason = Reason.NodeLost,
                            Message = "node node-3 is unreachable",
                        },
                    ],
                }
            );
        Assert.Equal("absent", StatusAndReason(Report(world), "Degraded"));
        world.Status(status =>
            status with
            {
                Conditions = [new V1Condition { Type = ConditionTypes.Degraded, Status = "True" }],
            }
        );
        var message = ConditionOf(Report(world), "Degraded").Message;
        Assert.Matches("^2 members .* 0 more ", message);
        Assert.Matches("orders-3 .*removed.*node-3.*unreachable$", message);
    }

    [Fact]
    public void Members_that_share_a_node_are_named()
    {
        var view = new World().Bootstrapped(3).View();
        string[] nodes = ["node-1", "node-2", "node-1"];
        for (var at = 0; at < 3; at++)
            view.Pods[at].Spec.NodeName = nodes[at];
        var diagnosis = Planner.Diagnose(view);
        var ready = ReadyCondition.Evaluate(diagnosis, Planner.Decide(diagnosis));
        Assert.Equal("True", ready.Status);
        Assert.Matches("^3 of 3 .*; orders-1, orders-3 .* node-1$", ready.Message);
    }

    static World World(string scenario) =>
        scenario switch
        {
            "all are ready" => new World().Bootstrapped(3),
            "one is starting" => new World().Bootstrapped(3).Member(2, member => member.Starting()),
            "two are starting" => new World()
                .Bootstrapped(3)
                .NoQuorum()
                .Member(2, member => member.Starting())
                .Member(3, member => member.Starting()),
            "no member responds" => Unresponsive(new World().Bootstrapped(3).NoQuorum()),
            "not bootstrapped" => new World().TokenAssigned(),
            "cluster ID mismatch" => new World().Bootstrapped(3).Member(2, member => member.ClusterId = "beef"),
            "being removed" => new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Replicas = 1 })
                .Operation(Operations.Remove, 3),
            _ => throw new ArgumentOutOfRangeException(nameof(scenario)),
        };

    static World Unresponsive(World world)
    {
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.IsResponsive = false);
        return world;
    }

    static StoreClusterStatus Report(World world)
    {
        var diagnosis = Planner.Diagnose(world.View());
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    static string StatusAndReason(StoreClusterStatus status, string type) =>
        Conditions.Find(status.Conditions, type) is { } found ? $"{found.Status} {found.Reason}" : "absent";

    static V1Condition ConditionOf(StoreClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
