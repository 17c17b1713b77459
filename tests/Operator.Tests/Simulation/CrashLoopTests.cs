using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests how the operator handles a member in a crash loop.</summary>
[Tier2]
public sealed class CrashLoopTests
{
    const string Pod = "orders-2-0";

    [Fact]
    [Soak(Shard.OperatorWalks)]
    public void A_long_crash_loop_causes_no_repeated_writes_and_its_recovery_is_detected()
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(3));
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.Kubernetes.Crashing.Add(Pod);
        simulation.RunUntil(
            () => Member(simulation).Reason == Reason.CrashLooping,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Scenario.Cluster)
        );
        simulation.Run(TimeSpan.FromMinutes(5));

        var before = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(30));
        var writes = simulation.Writes.Writes.Skip(before).ToList();
        Assert.Empty(writes);
        Assert.Equal("Failed", Member(simulation).State);
        Assert.Contains("panic: simulated crash", Member(simulation).Message, StringComparison.Ordinal);

        simulation.Kubernetes.Crashing.Clear();
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    /// <summary>Regression test: the termination message in this test used to trigger a member replacement.</summary>
    [Theory]
    [InlineData(1, "exited with code 1")]
    [InlineData(2, "spec.server")]
    [InlineData(14, "spec.storage.size")]
    [InlineData(15, "securityContext")]
    [InlineData(16, "I/O error")]
    public void A_member_is_not_replaced_for_a_failure_other_than_data_loss(int exitCode, string advice)
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(3));
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.Kubernetes.CrashExit = new(exitCode, "its disk is empty; empty its data directory and add it again");
        simulation.Kubernetes.Crashing.Add(Pod);
        simulation.Run(TimeSpan.FromMinutes(10));

        Assert.False(simulation.HasMember("orders-4"));
        Assert.Equal(Reason.CrashLooping, Member(simulation).Reason);
        Assert.Contains(advice, Member(simulation).Message, StringComparison.Ordinal);
    }

    static MemberStatus Member(Simulation simulation) =>
        simulation.Cluster(Scenario.Cluster).Status!.Members!.Single(member => $"{member.Name}-0" == Pod);
}
