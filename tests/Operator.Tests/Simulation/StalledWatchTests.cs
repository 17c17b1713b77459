using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Stalls one watch just before a disruptive step, and then makes a change that the step must take into account. The
/// pod deletions are not announced to the <see cref="SafetyChecker"/>, because the API server already shows them.
/// </summary>
public sealed class StalledWatchTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    const string NextImage = "localhost/store:next";

    /// <summary>A duration that covers several reconciles but is shorter than the termination of a pod.</summary>
    static readonly TimeSpan WhileTerminating = TimeSpan.FromSeconds(1.6);

    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Fact]
    [Tier2]
    public void A_rolling_update_waits_for_a_terminating_pod_that_the_cache_shows_as_ready()
    {
        RunUntilRestartIsNext();
        simulation.Table.StalledWatches.Add("pods");
        simulation.Delete("pods", "orders-2-0");
        simulation.Run(WhileTerminating);
        Assert.Empty(PodDeletions);
        ResumeAndSettle();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_pod_is_not_restarted_while_the_cache_misses_the_deletion_of_its_PVC()
    {
        RunUntilRestartIsNext();
        simulation.Table.StalledWatches.Add("persistentvolumeclaims");
        simulation.Delete("persistentvolumeclaims", "data-orders-3-0");
        simulation.Run(TimeSpan.FromSeconds(10));
        Assert.Empty(PodDeletions);
    }

    /// <summary>A retry leaves the status unchanged, so no conflict reveals that the StoreCluster is stale.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_rejected_restart_is_not_retried_while_the_cache_misses_that_the_cluster_is_paused()
    {
        RunUntilRestartIsNext();
        simulation.Table.Failing.Add("DELETE pods");
        simulation.Run(TimeSpan.FromSeconds(3));
        simulation.Table.Failing.Clear();
        simulation.Table.StalledWatches.Add("storeclusters");
        simulation.Apply(Orders, Scenario.Spec(3, NextImage) with { Paused = true });
        simulation.Run(TimeSpan.FromSeconds(10));
        Assert.Empty(PodDeletions);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_pod_is_not_restarted_until_the_other_pods_can_be_read_from_the_API_server()
    {
        RunUntilRestartIsNext();
        simulation.Table.Failing.Add("GET pods");
        RunUntil(() =>
            simulation.Cluster(Orders).Status!.Blocked?.Any(one => one.Reason == Reason.ObjectRejected) == true
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(PodDeletions);
        simulation.Table.Failing.Clear();
        ResumeAndSettle();
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_voter_is_not_removed_while_the_cache_shows_a_terminating_voter_as_ready()
    {
        ApplyAndSettle(3);
        simulation.Apply(Orders, Scenario.Spec(1));
        RunUntilWrite("PATCH persistentvolumeclaims/data-orders-3-0");
        simulation.Table.StalledWatches.Add("pods");
        simulation.Delete("pods", "orders-2-0");
        simulation.Run(WhileTerminating);
        Assert.Equal(3, simulation.Store.Groups.Single().Voters.Count());
        ResumeAndSettle();
    }

    [Fact]
    public void No_member_is_suspended_while_the_cache_misses_the_deletion_of_a_PVC()
    {
        ApplyAndSettle(3);
        simulation.Table.StalledWatches.Add("persistentvolumeclaims");
        simulation.Delete("persistentvolumeclaims", "data-orders-3-0");
        simulation.Apply(Orders, Scenario.Spec(3) with { Suspend = true });
        simulation.Run(TimeSpan.FromSeconds(10));
        Assert.All(simulation.Table.List("statefulsets"), set => Assert.Equal(1, (int)set["spec"]!["replicas"]!));
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_member_is_not_restarted_if_its_StatefulSet_is_written_twice_before_its_pod_is_cached(
        bool hasDrifted
    )
    {
        ApplyAndSettle(1);
        simulation.Table.StalledWatches.Add("pods");
        simulation.Apply(Orders, Scenario.Spec(3));
        // The first write changes the bootstrap mode after the member has joined, and the second is provoked below.
        RunUntil(() => (int?)StatefulSet("orders-2")?["status"]?["observedGeneration"] == 2);
        var edited = (JsonObject)StatefulSet("orders-2")!.DeepClone();
        edited["metadata"]!["annotations"]![Annotations.AppliedHash] = "outdated";
        if (!hasDrifted)
            edited["metadata"]!["annotations"]![Annotations.Checksum] = Drift.Checksum(
                KubernetesJson.Deserialize<V1StatefulSet>(edited.ToJsonString())
            );
        simulation.Table.Put("statefulsets", edited);
        RunUntilWrite("PATCH statefulsets/orders-2");
        ResumeAndSettle();
        Assert.Empty(PodDeletions);
    }

    IEnumerable<string> PodDeletions =>
        simulation.Writes.Writes.Where(write => write.StartsWith($"DELETE pods/{Orders}-", StringComparison.Ordinal));

    JsonObject? StatefulSet(string name) => simulation.Table.Get("statefulsets", Simulation.Key(name));

    /// <summary>Starts a rolling update, and stops when the next step is the deletion of the pod of orders-3.</summary>
    void RunUntilRestartIsNext()
    {
        ApplyAndSettle(3);
        simulation.Apply(Orders, Scenario.Spec(3, NextImage));
        RunUntilWrite("PATCH statefulsets/orders-3");
    }

    void RunUntilWrite(string write)
    {
        var earlier = simulation.Writes.Writes.Count;
        RunUntil(() => simulation.Writes.Writes.Skip(earlier).Contains(write));
    }

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(2), () => simulation.Describe(Orders));

    void ApplyAndSettle(int replicas)
    {
        simulation.Apply(Orders, Scenario.Spec(replicas));
        simulation.RunUntilSettled(Orders);
    }

    void ResumeAndSettle()
    {
        simulation.Table.StalledWatches.Clear();
        simulation.RunUntilSettled(Orders);
    }
}
