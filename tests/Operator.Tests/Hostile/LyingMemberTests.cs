using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Core.Model;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Operator.Tests;

/// <summary>O6: somebody has taken over one member, and has it lie to the operator.</summary>
public sealed class LyingMemberTests
{
    static readonly string[] Members = ["orders-1", "orders-2", "orders-3"];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_says_that_it_is_alone_and_nothing_of_the_others_is_deleted(bool othersAnswer)
    {
        using var simulation = Formed(out var liar);
        liar.Lie = members => [.. members.Where(member => member.Id == liar.MemberId)];
        if (!othersAnswer)
        {
            // They run, and cannot be reached for a while.
            foreach (var member in simulation.Store.Groups[0].Members.Where(member => member.Id != liar.MemberId))
                member.Process!.Lie = _ => throw new SimulatedRefusal(14, "etcdserver: no leader");
        }

        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.All(Members, member => Assert.True(IsWhole(simulation, member), member));
    }

    [Fact]
    public void A_member_lists_two_more_that_do_not_exist_and_nobody_is_removed()
    {
        using var simulation = Formed(out var liar);
        liar.Lie = members => [.. members, Stranger(7, "orders-7"), Stranger(8, "orders-8")];
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.All(Members, member => Assert.True(IsWhole(simulation, member), member));
        Assert.Equal(3, simulation.Store.Groups[0].Voters.Count());
    }

    [Fact]
    public void All_members_list_ten_thousand_and_neither_a_status_nor_a_pass_grows_with_them()
    {
        using var simulation = Formed(out _);
        GroupMember[] strangers =
        [
            .. Enumerable.Range(100, 10_000).Select(number => Stranger((ulong)number, $"orders-{number}")),
        ];
        foreach (var member in simulation.Store.Groups[0].Members)
            member.Process!.Lie = members => [.. members, .. strangers];
        simulation.Run(TimeSpan.FromSeconds(30));
        var status = simulation.Table.Get("storeclusters", Simulation.Key("orders"))!["status"]!;
        Assert.Equal(Members, status["members"]!.AsArray().Select(member => (string?)member!["name"]));
        Assert.All(Members, member => Assert.True(IsWhole(simulation, member), member));
    }

    /// <summary>An answer without a header, or with a time that no calendar has.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_says_nonsense_of_itself_and_the_operator_goes_on_without_its_answer(bool hasHeader)
    {
        using var simulation = Formed(out var liar);
        liar.Nonsense = new StatusResponse
        {
            Header = hasHeader ? new ResponseHeader { ClusterId = liar.Group.Id, MemberId = liar.MemberId } : null,
            LastWriteMs = long.MaxValue,
        };
        simulation.RunUntil(
            () => simulation.Cluster("orders").Status!.ReadyReplicas == 2,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe("orders")
        );
    }

    [Fact]
    public void A_member_tells_numbers_without_end_and_that_it_leads_and_status_says_what_most_do()
    {
        using var simulation = Formed(out var leader);
        var group = leader.Group;
        var liar = group.Members.First(member => member.Process != leader).Process!;
        liar.Nonsense = new StatusResponse
        {
            Header = new ResponseHeader
            {
                ClusterId = group.Id,
                MemberId = liar.MemberId,
                Revision = long.MaxValue,
            },
            Version = "3.6.0",
            Leader = liar.MemberId,
            RaftTerm = ulong.MaxValue,
            RaftIndex = ulong.MaxValue,
            RaftAppliedIndex = ulong.MaxValue,
            DbSize = -1,
        };
        simulation.Run(TimeSpan.FromMinutes(2));
        var status = simulation.Cluster("orders").Status!;
        Assert.Equal((group.Leader!.Name, (long?)group.Term), (status.Leader, status.Term));
    }

    /// <summary>The operator would turn it on there, and so tell it root's password.</summary>
    [Fact]
    public void The_leader_says_that_authentication_is_off_and_is_told_no_password()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply("orders", Scenario.Asking(Scenario.Spec(3)));
        simulation.RunUntilSettled("orders");
        var asked = new List<string>();
        simulation.Store.Groups[0].Leader!.Process!.Pretence = method =>
        {
            asked.Add(method);
            return method.EndsWith("/AuthStatus", StringComparison.Ordinal) ? new AuthStatusResponse() : null;
        };
        V1Condition Ready() =>
            simulation
                .Cluster("orders")
                .Status!.Conditions!.Single(condition => condition.Type == ConditionTypes.AuthReady);
        simulation.RunUntil(
            () => Ready().Reason == "MembersDisagree",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe("orders")
        );
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Contains("is said by orders-", Ready().Message, StringComparison.Ordinal);
        Assert.DoesNotContain(asked, method =>
            method.EndsWith("/UserAdd", StringComparison.Ordinal)
            || method.EndsWith("/UserChangePassword", StringComparison.Ordinal)
        );
    }

    /// <summary>A label is no proof: whoever answers there would be told passwords.</summary>
    [Fact]
    public void Somebody_makes_a_pod_with_the_labels_of_a_member_and_it_is_never_asked()
    {
        using var simulation = Formed(out _);
        simulation.Table.Create(
            "pods",
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = "orders-9-0",
                    ["namespace"] = Simulation.Namespace,
                    ["labels"] = new JsonObject { [Labels.Cluster] = "orders", [Labels.ManagedBy] = Labels.Operator },
                },
                ["spec"] = new JsonObject
                {
                    ["containers"] = new JsonArray(new JsonObject { ["name"] = "store", ["image"] = "x" }),
                },
            }
        );
        var caches = simulation.CachesOfOperator();
        Assert.NotNull(caches.Pods.Get(Simulation.Key("orders-9-0")));
        Assert.Equal(
            Members.Select(member => $"{member}-0"),
            caches.MembersPods(Simulation.Key("orders")).Select(pod => pod.Metadata.Name)
        );
    }

    static Simulation Formed(out StoreProcess leader)
    {
        var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(3));
        simulation.RunUntilSettled("orders");
        leader = simulation.Store.Groups[0].Leader!.Process!;
        return simulation;
    }

    static GroupMember Stranger(ulong id, string name) =>
        new()
        {
            Id = id,
            Name = name,
            PeerUrl = new MemberName("orders", (int)id).PeerUrl(Simulation.Namespace),
        };

    static bool IsWhole(Simulation simulation, string member) =>
        simulation.Has(member)
        && simulation.Table.Get("persistentvolumeclaims", Simulation.Key($"data-{member}-0")) is { } claim
        && claim["metadata"]!["deletionTimestamp"] is null;
}
