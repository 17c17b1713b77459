using Operator.Api;
using Operator.Core.Membership;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the annotations that request a member replacement or a leadership transfer.</summary>
public sealed class MemberRequestTests : IDisposable
{
    readonly Simulation simulation = new();

    StoreClusterStatus Status => simulation.Cluster("orders").Status!;

    IEnumerable<string> Members => Status.Members!.Select(member => member.Name);

    public void Dispose() => simulation.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Tier2]
    public void A_ready_member_is_replaced_once_and_only_after_its_successor_is_ready(int replicas)
    {
        Bootstrap(Scenario.Spec(replicas));
        var leader = Status.Leader!;
        Annotate(Annotations.ReplaceMember, leader);
        RunUntil(() =>
        {
            Assert.True(Status.ReadyReplicas >= replicas, simulation.Describe("orders"));
            return !Members.Contains(leader);
        });
        simulation.RunUntilSettled("orders");
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(Enumerable.Range(1, replicas + 1).Select(number => $"orders-{number}").Except([leader]), Members);
        Assert.Equal(MembershipReasons.ReplacedOnRequest, Assert.Single(Status.RemovedMembers!).Reason);
        simulation.AssertNoViolations();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_that_is_down_is_removed_first_even_with_manual_healing()
    {
        Bootstrap(Scenario.Spec(3) with { Healing = new HealingSpec { Mode = HealingSpec.Manual } });
        simulation.Kubernetes.Crashing.Add("orders-2-0");
        RunUntil(() => Status.ReadyReplicas == 2);
        Annotate(Annotations.ReplaceMember, "orders-2");
        simulation.RunUntilSettled("orders");
        Assert.Equal(["orders-1", "orders-3", "orders-4"], Members);
        simulation.AssertNoViolations();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_is_removed_to_free_a_node_for_its_successor_and_its_volume_is_retained()
    {
        Bootstrap(WithRequiredSpread(3));
        simulation.Kubernetes.UnschedulableNodes.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        Annotate(Annotations.ReplaceMember, "orders-2");
        RunUntil(() => !Members.Contains("orders-2"));
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.NotNull(simulation.Table.Get("persistentvolumeclaims", Simulation.Key("data-orders-2-0")));
        simulation.Kubernetes.UnschedulableNodes.Clear();
        simulation.RunUntilSettled("orders");
        Assert.Equal(["orders-1", "orders-3", "orders-4"], Members);
        simulation.AssertNoViolations();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Without_required_anti_affinity_a_member_stays_until_its_successor_is_scheduled()
    {
        Bootstrap(Scenario.Spec(3));
        simulation.Kubernetes.UnschedulableNodes.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        Annotate(Annotations.ReplaceMember, "orders-2");
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.Contains("orders-2", Members);
        simulation.Kubernetes.UnschedulableNodes.Clear();
        RunUntil(() => !Members.Contains("orders-2"));
        simulation.AssertNoViolations();
    }

    static StoreClusterSpec WithRequiredSpread(int replicas) =>
        Scenario.Spec(replicas) with
        {
            Spread = [new() { Key = "kubernetes.io/hostname", Mode = "Required" }],
        };

    [Fact]
    public void The_only_member_stays_while_its_successor_is_unschedulable_and_the_request_can_be_withdrawn()
    {
        Bootstrap(WithRequiredSpread(1));
        simulation.Kubernetes.UnschedulableNodes.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        Annotate(Annotations.ReplaceMember, "orders-1");
        RunUntil(() => Status.Blocked?.Any(blocked => blocked.Reason == Reason.QuorumAtRisk) == true);
        Annotate(Annotations.ReplaceMember, "");
        simulation.RunUntilSettled("orders");
        Assert.Equal(["orders-1"], Members);
        simulation.AssertNoViolations();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_ready_member_is_not_replaced_while_another_member_is_down()
    {
        Bootstrap(Scenario.Spec(3));
        simulation.Kubernetes.Crashing.Add("orders-3-0");
        RunUntil(() => Status.ReadyReplicas == 2);
        Annotate(Annotations.ReplaceMember, "orders-2");
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members);
        simulation.AssertNoViolations();
    }

    [Fact]
    [Tier2]
    public void Leadership_is_transferred_only_in_the_term_that_the_request_specifies()
    {
        Bootstrap(Scenario.Spec(3));
        var (first, term) = (Status.Leader!, Status.Term!.Value);
        var second = Members.First(member => member != first);
        Annotate(Annotations.TransferLeader, LeaderTransfer.Request(second, term));
        RunUntil(() => Status.Leader == second);
        Annotate(Annotations.TransferLeader, LeaderTransfer.Request(first, term));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(second, Status.Leader);
    }

    void Bootstrap(StoreClusterSpec spec)
    {
        simulation.Apply("orders", spec);
        simulation.RunUntilSettled("orders");
    }

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(5), () => simulation.Describe("orders"));

    void Annotate(string key, string value) => simulation.Annotate("orders", key, value);
}
