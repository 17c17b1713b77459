using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests placement with local volumes on four nodes, of which the last is reserved by a taint.</summary>
public sealed class RelocationTests : IDisposable
{
    const string Orders = Scenario.Cluster;

    readonly Simulation simulation = new(tick: TimeSpan.FromSeconds(1));

    public RelocationTests()
    {
        simulation.Kubernetes.UseLocalVolumes();
        Reserve("node-4");
    }

    string? Degraded => simulation.Condition(Orders, ConditionTypes.Degraded)?.Reason;

    StoreClusterStatus Status => simulation.Cluster(Orders).Status!;

    IEnumerable<string?> Nodes => Status.Members!.Select(member => member.Node).Order();

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_node_that_a_replacement_leaves_empty_is_used_again()
    {
        Create(Scenario.Spec(3));
        simulation.Annotate(Orders, Annotations.ReplaceMember, "orders-2");
        RunUntil(() => Degraded == "NotSpread");
        RunUntilSpread();
        Assert.Equal("Relocated", $"{Status.RemovedMembers![0].Reason}");
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cordoned_node_is_reported_and_used_once_it_is_available()
    {
        Cordon("node-3", isCordoned: true);
        Create(Scenario.Spec(3));
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Equal("NotSpread", Degraded);
        Assert.Null(Status.RemovedMembers);

        Cordon("node-3", isCordoned: false);
        RunUntilSpread();
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(HealingSpec.Manual, SpreadSpec.Preferred, "NotSpread")]
    [InlineData(HealingSpec.Automatic, SpreadSpec.None, null)]
    public void The_spec_can_turn_off_the_repair_or_the_check(string healing, string spread, string? degraded)
    {
        Cordon("node-3", isCordoned: true);
        Create(
            Scenario.Spec(3) with
            {
                Healing = new() { Mode = healing },
                Spread = [new() { Key = SpreadSpec.Node, Mode = spread }],
            }
        );
        Cordon("node-3", isCordoned: false);
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Equal(degraded, Degraded);
        Assert.Null(Status.RemovedMembers);
    }

    [Fact]
    public void A_cluster_on_the_only_eligible_node_is_not_degraded()
    {
        Reserve("node-2");
        Reserve("node-3");
        Create(Scenario.Spec(3));
        Assert.Null(Degraded);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("b", null)]
    [InlineData("c", "NotSpread")]
    public void A_crowded_zone_is_reported_only_if_there_are_enough_zones(string lastZone, string? degraded)
    {
        foreach (var (node, zone) in new[] { ("node-1", "a"), ("node-2", "a"), ("node-3", "b"), ("node-4", lastZone) })
            EditNode(node, edited => edited["metadata"]!["labels"]![SpreadSpec.Zone] = zone);
        Cordon("node-4", isCordoned: true);
        Create(Scenario.Spec(3));
        Assert.Equal(degraded, Degraded);
    }

    [Fact]
    [Tier2]
    public void A_member_of_a_crowded_zone_moves_to_the_empty_zone_once_it_is_available()
    {
        foreach (var (node, zone) in new[] { ("node-1", "a"), ("node-2", "a"), ("node-3", "b"), ("node-4", "c") })
            EditNode(node, edited => edited["metadata"]!["labels"]![SpreadSpec.Zone] = zone);
        Cordon("node-4", isCordoned: true);
        Create(Scenario.Spec(3));

        Cordon("node-4", isCordoned: false);
        RunUntil(() => simulation.IsSettled(Orders) && Degraded is null && Status.Journal!.Relocation is null);
        Assert.Equal(["node-3", "node-4"], Nodes.Skip(1));
    }

    /// <summary>The free node looks available, but the scheduler does not use it, or uses no node at all.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void Attempts_that_do_not_help_end_and_become_rare(bool areAllNodesFull)
    {
        simulation.Kubernetes.UnschedulableNodes.Add("node-3");
        Create(Scenario.Spec(3));
        if (areAllNodesFull)
            simulation.Kubernetes.UnschedulableNodes.UnionWith(["node-1", "node-2"]);
        simulation.Run(TimeSpan.FromMinutes(25));
        Assert.True(simulation.IsSettled(Orders), simulation.Describe(Orders));
        Assert.Equal(("NotSpread", 2), (Degraded, Status.Journal!.Relocation!.Attempts));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Scaling_down_removes_the_members_that_share_a_node()
    {
        Cordon("node-3", isCordoned: true);
        Create(Scenario.Spec(3) with { Healing = new() { Mode = HealingSpec.Manual } });
        Cordon("node-3", isCordoned: false);
        Create(Scenario.Spec(5) with { Healing = new() { Mode = HealingSpec.Manual } });
        Create(Scenario.Spec(3) with { Healing = new() { Mode = HealingSpec.Manual } });
        Assert.Equal(["node-1", "node-2", "node-3"], Nodes);
    }

    public void Dispose() => simulation.Dispose();

    void Create(StoreClusterSpec spec)
    {
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
    }

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(5), () => simulation.Describe(Orders));

    void RunUntilSpread()
    {
        RunUntil(() => simulation.IsSettled(Orders) && Degraded is null && Status.Journal!.Relocation is null);
        Assert.Equal(["node-1", "node-2", "node-3"], Nodes);
    }

    void Reserve(string node)
    {
        simulation.Kubernetes.UnschedulableNodes.Add(node);
        EditNode(node, edited =>
            edited["spec"] = JsonNode.Parse("""{"taints":[{"key":"gpu","effect":"NoSchedule"}]}""")
        );
    }

    void Cordon(string node, bool isCordoned)
    {
        var unschedulable = simulation.Kubernetes.UnschedulableNodes;
        _ = isCordoned ? unschedulable.Add(node) : unschedulable.Remove(node);
        EditNode(node, edited => edited["spec"] = new JsonObject { ["unschedulable"] = isCordoned });
    }

    void EditNode(string name, Action<JsonObject> change)
    {
        var node = (JsonObject)simulation.Table.Get("nodes", new ObjectKey("", name))!.DeepClone();
        change(node);
        simulation.Table.Put("nodes", node);
    }
}
