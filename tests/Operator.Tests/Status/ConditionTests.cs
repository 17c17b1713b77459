using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Storage;
using Xunit;

namespace Operator.Tests;

/// <summary>What the summary conditions say of the same few situations.</summary>
public sealed class ConditionTests
{
    [Theory]
    [InlineData("all serve", "True MembersReady", "True QuorumAvailable", "absent")]
    [InlineData("one is starting", "False MemberNotReady", "True QuorumAvailable", "True Starting")]
    [InlineData("two are starting", "False NoQuorum", "False NoQuorum", "True NoQuorum")]
    [InlineData("nobody answers", "False Unreachable", "Unknown Unreachable", "True Unreachable")]
    [InlineData("not formed", "False Bootstrapping", "False Bootstrapping", "absent")]
    [InlineData("a stranger", "False ClusterIdConflict", "True QuorumAvailable", "absent")]
    [InlineData("being removed", "False RemovingMember", "True QuorumAvailable", "absent")]
    public void The_summary_conditions_describe_each_situation(
        string situation,
        string ready,
        string available,
        string degraded
    )
    {
        var status = Report(World(situation));
        Assert.Equal(
            (ready, available, degraded),
            (Short(status, "Ready"), Short(status, "Available"), Short(status, "Degraded"))
        );
    }

    [Fact]
    public void Members_that_serve_different_data_are_not_ready()
    {
        Assert.Equal("False ClusterIdConflict", Short(Report(World("a stranger")), "Ready"));
        var view = new World().Formed(3).Spec(spec => spec with { Paused = true }).View();
        var corrupt = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Alarms = [new(Reason.Corrupt, 0)] }
        );
        var diagnosis = Planner.Diagnose(view with { Reports = corrupt });
        Assert.Equal(Reason.Corrupt, ReadyCondition.Judge(diagnosis, Planner.Decide(diagnosis)).Reason);
    }

    /// <summary>Every member tells of all alarms. Whoever deletes the volume of the wrong one may lose the
    /// data.</summary>
    [Theory]
    [InlineData(3, "the data of orders-3 is corrupt or differs")]
    [InlineData(0, "all members refuse writes")]
    public void Who_has_other_data_is_named_and_not_who_tells_of_it(ulong member, string words)
    {
        var view = new World().Formed(3).View();
        var told = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Alarms = [new(Reason.Corrupt, member)] }
        );
        var message = StorageCondition.Judge(Planner.Diagnose(view with { Reports = told })).Message;
        Assert.Contains(words, message, StringComparison.Ordinal);
        Assert.DoesNotContain("orders-1", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Degraded_says_how_many_more_members_may_fail() =>
        Assert.Contains("0 more may fail", Of(Report(World("one is starting")), "Degraded").Message);

    /// <summary>Nobody else has the data of a single member, and nobody would take its place.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void Whose_volume_claim_was_deleted_is_told_to_have_enough_members_first(int members, bool isTold)
    {
        var view = new World().Formed(members).View();
        view.Claims[0].Metadata.DeletionTimestamp = view.ObservedAt;
        Assert.Equal(
            isTold,
            StorageCondition
                .Judge(Planner.Diagnose(view))
                .Message.Contains("set spec.replicas to 3", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Pods_that_still_have_time_to_end_are_not_lost()
    {
        StoreClusterStatus Deleted(int secondsAgo)
        {
            var world = new World().Formed(3).NoQuorum();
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
        Assert.Equal("False NoQuorum", Short(Deleted(secondsAgo: -20), ConditionTypes.Available));
        Assert.Equal("False QuorumLost", Short(Deleted(secondsAgo: 20), ConditionTypes.Available));
    }

    [Fact]
    public void A_cluster_is_degraded_until_a_lost_member_has_a_successor()
    {
        var world = new World()
            .Formed(2)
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
                            Message = "node node-3 is silent",
                        },
                    ],
                }
            );
        Assert.Equal("absent", Short(Report(world), "Degraded"));
        world.Status(status =>
            status with
            {
                Conditions = [new V1Condition { Type = ConditionTypes.Degraded, Status = "True" }],
            }
        );
        Assert.Equal(
            "2 members are ready, 0 more may fail; orders-3 was removed: node node-3 is silent",
            Of(Report(world), "Degraded").Message
        );
    }

    [Fact]
    public void Members_that_share_a_node_are_named()
    {
        var view = new World().Formed(3).View();
        string[] nodes = ["node-1", "node-2", "node-1"];
        for (var at = 0; at < 3; at++)
            view.Pods[at].Spec.NodeName = nodes[at];
        var diagnosis = Planner.Diagnose(view);
        var ready = ReadyCondition.Judge(diagnosis, Planner.Decide(diagnosis));
        Assert.Equal(
            ("True", "3 of 3 members are ready; orders-1, orders-3 share node node-1"),
            (ready.Status, ready.Message)
        );
    }

    static World World(string situation) =>
        situation switch
        {
            "all serve" => new World().Formed(3),
            "one is starting" => new World().Formed(3).Member(2, member => member.Starting()),
            "two are starting" => new World()
                .Formed(3)
                .NoQuorum()
                .Member(2, member => member.Starting())
                .Member(3, member => member.Starting()),
            "nobody answers" => Silent(new World().Formed(3).NoQuorum()),
            "not formed" => new World().Named(),
            "a stranger" => new World().Formed(3).Member(2, member => member.ClusterId = "beef"),
            "being removed" => new World()
                .Formed(3)
                .Spec(spec => spec with { Replicas = 1 })
                .Operation(Operations.Remove, 3),
            _ => throw new ArgumentOutOfRangeException(nameof(situation)),
        };

    static World Silent(World world)
    {
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Answers = false);
        return world;
    }

    static StoreClusterStatus Report(World world)
    {
        var diagnosis = Planner.Diagnose(world.View());
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    static string Short(StoreClusterStatus status, string type) =>
        Conditions.Find(status.Conditions, type) is { } found ? $"{found.Status} {found.Reason}" : "absent";

    static V1Condition Of(StoreClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
