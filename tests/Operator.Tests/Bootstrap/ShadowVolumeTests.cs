using Operator.Api;
using Operator.Core.Bootstrap;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests a StoreCluster that is recreated while the volumes of a migration from etcd still exist.</summary>
public sealed class ShadowVolumeTests : IDisposable
{
    const string Etcd = "http://etcd:2379";
    const string Orders = Scenario.Cluster;

    static readonly StoreClusterSpec Plain = Scenario.Spec(1);
    static readonly StoreClusterSpec Shadow = Scenario.ShadowOf(Plain, Etcd);
    static readonly StoreClusterSpec SwitchedOver = Scenario.ShadowOf(Plain, Etcd, switchOver: true);

    readonly Simulation simulation = new();

    public ShadowVolumeTests() => simulation.Store.Etcd.Running.Add(Etcd);

    public void Dispose() => simulation.Dispose();

    /// <summary>After a trial migration, etcd kept accepting writes, so the volumes from the trial are stale.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Volumes_from_an_earlier_migration_block_a_new_one_until_they_are_explicitly_ignored()
    {
        var id = RunAndDelete(SwitchedOver);
        AssertBlockedUntilIgnored(Shadow, id);
        Assert.Equal("Shadow", simulation.Cluster(Orders).Status!.Phase);
    }

    [Fact]
    public void The_volumes_of_an_abandoned_shadow_block_an_empty_cluster_until_they_are_explicitly_ignored()
    {
        var id = RunAndDelete(Shadow);
        AssertBlockedUntilIgnored(Plain, id);
        Assert.Equal("Running", simulation.Cluster(Orders).Status!.Phase);
    }

    [Fact]
    public void A_reapplied_shadow_resumes_from_its_volumes()
    {
        var id = RunAndDelete(Shadow);
        Assert.Equal((id, "Shadow"), (Settle(Shadow).ClusterId, simulation.Cluster(Orders).Status!.Phase));
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_StoreCluster_that_is_reapplied_after_the_switchover_resumes_from_its_volumes(bool hasShadowField)
    {
        var id = RunAndDelete(SwitchedOver);
        simulation.Store.Etcd.Running.Clear();
        var status = Settle(hasShadowField ? SwitchedOver : Plain);
        Assert.Equal((id, "Running"), (status.ClusterId, status.Phase));
    }

    void AssertBlockedUntilIgnored(StoreClusterSpec spec, string id)
    {
        simulation.Apply(Orders, spec);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(BootstrapReasons.VolumesRetained, simulation.ReasonOf(Orders));
        Assert.Empty(simulation.Store.Processes);

        var status = Settle(spec with { Bootstrap = new() { IgnoreVolumesOf = [id] } });
        Assert.NotEqual(id, status.ClusterId);
        Assert.Equal(id, Assert.Single(status.RetainedVolumes!).ClusterId);
    }

    string RunAndDelete(StoreClusterSpec spec)
    {
        var id = Settle(spec).ClusterId!;
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        return id;
    }

    StoreClusterStatus Settle(StoreClusterSpec spec)
    {
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        return simulation.Cluster(Orders).Status!;
    }
}
