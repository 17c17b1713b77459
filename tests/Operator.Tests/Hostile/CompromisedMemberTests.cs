using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Core.Model;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Simulates an attacker who has compromised one member and uses it to send false information to the operator.
/// </summary>
public sealed class CompromisedMemberTests
{
    static readonly string[] Members = ["orders-1", "orders-2", "orders-3"];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Tier2]
    public void No_member_is_deleted_when_one_member_reports_that_it_is_the_only_member(bool othersRespond)
    {
        using var simulation = CreateCluster(out var compromised);
        compromised.ForgeMemberList = members => [.. members.Where(member => member.Id == compromised.MemberId)];
        if (!othersRespond)
        {
            // The other members are running but temporarily unavailable to the operator.
            foreach (
                var member in simulation.Store.Groups[0].Members.Where(member => member.Id != compromised.MemberId)
            )
                member.Process!.ForgeMemberList = _ => throw new SimulatedRejection(14, "etcdserver: no leader");
        }

        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.All(Members, member => Assert.True(IsIntact(simulation, member), member));
    }

    [Fact]
    [Tier2]
    public void No_member_is_removed_when_one_member_lists_nonexistent_members()
    {
        using var simulation = CreateCluster(out var compromised);
        compromised.ForgeMemberList = members => [.. members, FakeMember(7, "orders-7"), FakeMember(8, "orders-8")];
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.All(Members, member => Assert.True(IsIntact(simulation, member), member));
        Assert.Equal(3, simulation.Store.Groups[0].Voters.Count());
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_list_with_ten_thousand_entries_does_not_inflate_the_status_or_the_reconcile()
    {
        using var simulation = CreateCluster(out _);
        GroupMember[] fakeMembers =
        [
            .. Enumerable.Range(100, 10_000).Select(number => FakeMember((ulong)number, $"orders-{number}")),
        ];
        foreach (var member in simulation.Store.Groups[0].Members)
            member.Process!.ForgeMemberList = members => [.. members, .. fakeMembers];
        simulation.Run(TimeSpan.FromSeconds(30));
        var status = simulation.Table.Get("storeclusters", Simulation.Key("orders"))!["status"]!;
        Assert.Equal(Members, status["members"]!.AsArray().Select(member => (string?)member!["name"]));
        Assert.All(Members, member => Assert.True(IsIntact(simulation, member), member));
    }

    /// <summary>The response has either no header or a timestamp that is out of range.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void An_invalid_status_response_from_a_member_is_ignored(bool hasHeader)
    {
        using var simulation = CreateCluster(out var compromised);
        compromised.ForgedStatus = new StatusResponse
        {
            Header = hasHeader
                ? new ResponseHeader { ClusterId = compromised.Group.Id, MemberId = compromised.MemberId }
                : null,
            LastWriteMs = long.MaxValue,
        };
        simulation.RunUntil(
            () => simulation.Cluster("orders").Status!.ReadyReplicas == 2,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe("orders")
        );
    }

    [Fact]
    [Tier2]
    public void Status_follows_the_majority_when_a_member_claims_leadership_with_extreme_values()
    {
        using var simulation = CreateCluster(out var leader);
        var group = leader.Group;
        var compromised = group.Members.First(member => member.Process != leader).Process!;
        compromised.ForgedStatus = new StatusResponse
        {
            Header = new ResponseHeader
            {
                ClusterId = group.Id,
                MemberId = compromised.MemberId,
                Revision = long.MaxValue,
            },
            Version = "3.6.0",
            Leader = compromised.MemberId,
            RaftTerm = ulong.MaxValue,
            RaftIndex = ulong.MaxValue,
            RaftAppliedIndex = ulong.MaxValue,
            DbSize = -1,
        };
        simulation.Run(TimeSpan.FromMinutes(2));
        var status = simulation.Cluster("orders").Status!;
        Assert.Equal((group.Leader!.Name, (long?)group.Term), (status.Leader, status.Term));
    }

    /// <summary>
    /// If the operator enabled authentication through the compromised leader, it would reveal the root password to that
    /// member.
    /// </summary>
    [Fact]
    [Tier2]
    public void No_password_is_sent_to_a_leader_that_falsely_reports_authentication_as_disabled()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply("orders", Scenario.WithAuth(Scenario.Spec(3)));
        simulation.RunUntilSettled("orders");
        var calledMethods = new List<string>();
        simulation.Store.Groups[0].Leader!.Process!.ForgeResponse = method =>
        {
            calledMethods.Add(method);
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
        Assert.Contains("by orders-", Ready().Message, StringComparison.Ordinal);
        Assert.DoesNotContain(calledMethods, method =>
            method.EndsWith("/UserAdd", StringComparison.Ordinal)
            || method.EndsWith("/UserChangePassword", StringComparison.Ordinal)
        );
    }

    /// <summary>
    /// Labels do not prove identity, and the operator would send passwords to any pod that it treats as a member.
    /// </summary>
    [Fact]
    public void A_foreign_pod_with_the_labels_of_a_member_is_never_contacted()
    {
        using var simulation = CreateCluster(out _);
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
        var caches = simulation.OperatorCaches();
        Assert.NotNull(caches.Pods.Get(Simulation.Key("orders-9-0")));
        Assert.Equal(
            Members.Select(member => $"{member}-0"),
            caches.MemberPods(Simulation.Key("orders")).Select(pod => pod.Metadata.Name)
        );
    }

    static Simulation CreateCluster(out StoreProcess leader)
    {
        var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(3));
        simulation.RunUntilSettled("orders");
        leader = simulation.Store.Groups[0].Leader!.Process!;
        return simulation;
    }

    static GroupMember FakeMember(ulong id, string name) =>
        new()
        {
            Id = id,
            Name = name,
            PeerUrl = new MemberName("orders", (int)id).PeerUrl(Simulation.Namespace),
        };

    static bool IsIntact(Simulation simulation, string member) =>
        simulation.HasMember(member)
        && simulation.Table.Get("persistentvolumeclaims", Simulation.Key($"data-{member}-0")) is { } claim
        && claim["metadata"]!["deletionTimestamp"] is null;
}
