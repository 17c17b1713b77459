using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the cluster converges without safety violations when operator caches lag, or when two operators both
/// act as the leader.
/// </summary>
[Tier2]
[AlsoInSoak(Shard.OperatorWalks)]
public sealed class StaleViewTests
{
    public static MatrixTheoryData<string, int> Runs =>
        new(Scenario.Names, Seeds.For(fixedCount: 0, newCount: 1, soakCount: 2));

    /// <summary>Runs only in <c>make soak</c>, because the watches also lag in the test with two leaders.</summary>
    [Theory]
    [Soak(Shard.OperatorWalks)]
    [MemberData(nameof(Runs))]
    public void The_cluster_converges_when_watches_lag_and_coalesce_events(string scenario, int seed) =>
        RunScenario(scenario, new Simulation(seed, WatchMode.Lagging));

    [Theory]
    [MemberData(nameof(Runs))]
    [Soak(Shard.OperatorWalks)]
    public void Two_concurrent_operator_leaders_cause_no_safety_violation(string scenario, int seed) =>
        RunScenario(scenario, new Simulation(seed, WatchMode.Lagging, operators: 2));

    static void RunScenario(string scenario, Simulation simulation)
    {
        using (simulation)
        {
            Scenario.Of(scenario).Run(simulation);
            simulation.Run(TimeSpan.FromMinutes(1));
            AssertConverged(simulation);
            var writes = simulation.Writes.Writes.Count;
            simulation.Run(TimeSpan.FromMinutes(2));
            Assert.Empty(simulation.Writes.Writes.Skip(writes));
        }
    }

    /// <summary>
    /// Asserts that the cluster has the desired number of voters, and that there is exactly one pod and one StatefulSet
    /// for each voter.
    /// </summary>
    static void AssertConverged(Simulation simulation)
    {
        if (simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster)) is null)
        {
            Assert.Empty(simulation.Table.List("statefulsets"));
            Assert.Empty(simulation.Table.List("pods"));
            return;
        }

        var cluster = simulation.Cluster(Scenario.Cluster);
        var replicas = cluster.Spec.Replicas;
        var members = Assert
            .Single(simulation.Store.Groups, group => group.Token == cluster.Status!.ClusterToken)
            .Members;
        // If an earlier cluster with the same name was deleted, that cluster must no longer have a quorum.
        Assert.All(simulation.Store.Groups.Where(group => group.Token != cluster.Status!.ClusterToken), group =>
            Assert.False(group.HasQuorum)
        );
        Assert.Equal(replicas, members.Count);
        Assert.All(members, member => Assert.False(member.Learner));
        var names = members.Select(member => member.Name).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(names, simulation.Table.List("statefulsets").Select(set => ObjectTable.KeyOf(set).Name));
        Assert.Equal(
            names.Select(name => $"{name}-0"),
            simulation.Table.List("pods").Select(pod => ObjectTable.KeyOf(pod).Name)
        );
    }

    /// <summary>
    /// Even when its watches stall for a long time, the operator must not repeat a request many times per second. In a
    /// normal run of this test, the operator writes the status up to about 160 times, including certificate updates.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorWalks)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void The_operator_does_not_flood_the_API_server_with_writes_while_its_caches_lag(int seed)
    {
        using var simulation = new Simulation(seed, WatchMode.Lagging, operators: 2);
        simulation.Apply(Scenario.Cluster, Scenario.Spec(3));
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1, "localhost/store:next"));
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Run(TimeSpan.FromMinutes(1));
        var repeated = simulation
            .Writes.Writes.GroupBy(write => write)
            .Where(group => group.Count() > 200)
            .Select(group => $"{group.Count()} times {group.Key}");
        Assert.Empty(repeated);
    }
}
