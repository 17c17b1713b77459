using k8s.Models;
using Operator.Core;
using Xunit;

namespace Operator.Tests;

/// <summary>What the summary conditions say of the same few situations.</summary>
public sealed class ConditionTests
{
    public static TheoryData<string, string, string, string, string> Situations =>
        new()
        {
            // situation,          Degraded, QuorumHealthy, AllMembersReady, IdentityConsistent
            { "all serve", "False MembersReady", "True QuorumServes", "True MembersReady", "True OneCluster" },
            { "one is starting", "True Starting", "True QuorumServes", "False Starting", "True OneCluster" },
            { "two are starting", "True NoQuorum", "False QuorumLost", "False Starting", "True OneCluster" },
            { "nobody answers", "True Unreachable", "Unknown NotObserved", "False Unreachable", "Unknown NotObserved" },
            { "not formed", "False Bootstrapping", "False Bootstrapping", "False NoMembers", "Unknown NotObserved" },
            { "a stranger", "False MembersReady", "True QuorumServes", "True MembersReady", "False ClusterIdConflict" },
            { "being removed", "False MembersReady", "True QuorumServes", "False RemovingMember", "True OneCluster" },
        };

    [Theory]
    [MemberData(nameof(Situations))]
    public void A_situation_is_told_in_every_condition(
        string situation,
        string degraded,
        string quorum,
        string all,
        string identity
    )
    {
        var status = Report(World(situation));
        Assert.Equal(
            [degraded, quorum, all, identity],
            new[] { "Degraded", "QuorumHealthy", "AllMembersReady", "IdentityConsistent" }.Select(type =>
                Short(status, type)
            )
        );
    }

    [Fact]
    public void Members_that_serve_different_data_are_not_ready()
    {
        Assert.Equal("False ClusterIdConflict", Short(Report(World("a stranger")), "Ready"));
        var view = new World().Formed(3).Spec(spec => spec with { Paused = true }).View();
        var corrupt = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Errors = ["alarm:CORRUPT"] }
        );
        var diagnosis = Diagnosis.Of(view with { Reports = corrupt });
        Assert.Equal(Reason.Corrupt, ReadyCondition.Judge(diagnosis, Planner.Decide(diagnosis)).Reason);
    }

    /// <summary>Every member tells of all alarms. Whoever deletes the volume of the wrong one may lose the
    /// data.</summary>
    [Theory]
    [InlineData("memberID:3 alarm:CORRUPT ", "the data of orders-3 differs")]
    [InlineData("alarm:CORRUPT ", "all members refuse writes")]
    public void Who_has_other_data_is_named_and_not_who_tells_of_it(string alarm, string words)
    {
        var view = new World().Formed(3).View();
        var told = view.Reports.ToDictionary(pair => pair.Key, pair => pair.Value with { Errors = [alarm] });
        var message = StorageCondition.Judge(Diagnosis.Of(view with { Reports = told })).Message;
        Assert.Contains(words, message, StringComparison.Ordinal);
        Assert.DoesNotContain("orders-1", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_members_that_wait_for_a_node_nobody_says_that_they_run()
    {
        var status = Report(
            new World()
                .Named()
                .Operation(Operations.Form, 1)
                .Member(1, member =>
                {
                    member.Starting();
                    (member.IsListed, member.Ticket) = (false, TicketKind.Form);
                })
        );
        Assert.Equal("Unknown NoMembers", Short(status, "MembersUpdated"));
        Assert.Equal("Unknown NoMembers", Short(status, "TopologySatisfied"));
        Assert.Equal("False NotSuspended", Short(status, "Suspended"));
        Assert.DoesNotContain("run", Of(status, "Suspended").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void How_many_may_still_fail_is_said()
    {
        Assert.EndsWith(
            "1 of them may fail",
            Of(Report(World("all serve")), "QuorumHealthy").Message,
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "0 of them may fail",
            Of(Report(World("one is starting")), "QuorumHealthy").Message,
            StringComparison.Ordinal
        );
    }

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
                .Judge(Diagnosis.Of(view))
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
        Assert.DoesNotContain(Deleted(secondsAgo: -20).Conditions!, one => one.Type == ConditionTypes.QuorumLost);
        Assert.Equal("True QuorumLost", Short(Deleted(secondsAgo: 20), ConditionTypes.QuorumLost));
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
        Assert.Equal("False MembersReady", Short(Report(world), "Degraded"));
        world.Status(status =>
            status with
            {
                Conditions = [new V1Condition { Type = ConditionTypes.Degraded, Status = "True" }],
            }
        );
        Assert.Equal(
            "2 of 3 members serve; orders-3 was removed: node node-3 is silent",
            Of(Report(world), "Degraded").Message
        );
    }

    [Theory]
    [InlineData("node-1 node-2 node-3", "", "Unknown ZonesUnknown")]
    [InlineData("node-1 node-2 node-1", "", "False SharedNode")]
    [InlineData("node-1 node-2 node-3", "a a a", "False SharedZone")]
    [InlineData("node-1 node-2 node-3", "a b a", "True Spread")]
    [InlineData("", "", "Unknown NoMembers")]
    public void Members_on_one_node_or_all_in_one_zone_are_told(string nodes, string zones, string wanted)
    {
        var view = new World().Formed(3).View();
        for (var at = 0; at < 3; at++)
        {
            view.Pods[at].Spec.NodeName = nodes.Split(' ').ElementAtOrDefault(at);
            if (zones.Length > 0)
                view.Pods[at].Metadata.Labels = new Dictionary<string, string>
                {
                    ["topology.kubernetes.io/zone"] = zones.Split(' ')[at],
                };
        }

        var diagnosis = Diagnosis.Of(view);
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        Assert.Equal(wanted, Short(status, "TopologySatisfied"));
        Assert.Equal(zones.Length > 0 ? "a" : null, status.Members![0].Zone);
    }

    [Fact]
    public void Each_member_is_told_with_its_claim_its_restarts_and_what_is_wrong()
    {
        var status = Report(
            new World().Formed(3).Member(2, member => member.WaitsWith("ImagePullBackOff", "no such image"))
        );
        var member = status.Members!.Single(member => member.Name == "orders-2");
        Assert.Equal(
            ("data-orders-2-0", 3, "Voter", "Failed"),
            (member.Claim, member.Restarts, member.Role, member.State)
        );
        Assert.Contains("no such image", member.Message, StringComparison.Ordinal);
        Assert.Equal((3, 0, 2L), (status.Voters, status.Learners, status.Term));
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
        var diagnosis = Diagnosis.Of(world.View());
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    static string Short(StoreClusterStatus status, string type) =>
        $"{Of(status, type).Status} {Of(status, type).Reason}";

    static V1Condition Of(StoreClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
