using k8s;
using k8s.Models;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>A crashing sidecar makes its pod unready, which must affect neither clients nor updates.</summary>
[Tier2]
public sealed class SidecarTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void Clients_reach_exactly_the_healthy_members_while_all_agents_crash()
    {
        CrashAgents(replicas: 3);
        Assert.Equal(["orders-1-0", "orders-2-0", "orders-3-0"], Endpoints());
        Assert.True(simulation.HasCondition(Orders, ConditionTypes.Available, "True"));
        Assert.Equal("SidecarNotReady", simulation.Condition(Orders, ConditionTypes.Degraded)?.Reason);

        simulation.Kubernetes.KillNode(Read<V1Pod>("pods").Single(pod => pod.Name() == "orders-2-0").Spec.NodeName);
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(["orders-1-0", "orders-3-0"], Endpoints());
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(1)]
    [InlineData(3)]
    public void A_corrected_spec_is_rolled_out_and_routing_no_longer_depends_on_the_operator(int replicas)
    {
        CrashAgents(replicas);
        simulation.Apply(Orders, Scenario.Spec(replicas));
        simulation.RunUntilSettled(Orders);
        Assert.Null(simulation.Condition(Orders, ConditionTypes.Degraded));
        Assert.Null(ClientService().PublishNotReadyAddresses);
        Assert.Equal(replicas, Endpoints().Count());
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_lost_member_is_replaced_while_all_agents_crash()
    {
        CrashAgents(replicas: 3);
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1-0", "orders-3-0", "orders-4-0"], Endpoints());
    }

    void CrashAgents(int replicas)
    {
        simulation.ApplyBackedUp(Orders, Scenario.Spec(replicas));
        simulation.Kubernetes.AgentsCrash = true;
        simulation.Run(TimeSpan.FromSeconds(2));
    }

    V1ServiceSpec ClientService() => Read<V1Service>("services").Single(service => service.Name() == Orders).Spec;

    IEnumerable<string> Endpoints() =>
        from pod in Read<V1Pod>("pods")
        let service = ClientService()
        where service.Selector.All(label => pod.GetLabel(label.Key) == label.Value)
        where service.PublishNotReadyAddresses == true || Conditions.IsReady(pod)
        select pod.Name();

    IEnumerable<T> Read<T>(string plural) =>
        simulation.Table.List(plural).Select(item => KubernetesJson.Deserialize<T>(item.ToJsonString()));
}
