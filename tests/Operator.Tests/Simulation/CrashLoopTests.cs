using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>What a member costs that crashes again and again.</summary>
public sealed class CrashLoopTests
{
    const string Pod = "orders-2-0";

    [Fact]
    public void Half_an_hour_of_a_crash_loop_costs_a_handful_of_status_writes_and_its_end_is_noticed()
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
        Assert.Contains("panic: out of luck", Member(simulation).Message, StringComparison.Ordinal);

        simulation.Kubernetes.Crashing.Clear();
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    /// <summary>The message is the one that used to trigger a replacement.</summary>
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

        Assert.False(simulation.Has("orders-4"));
        Assert.Equal(Reason.CrashLooping, Member(simulation).Reason);
        Assert.Contains(advice, Member(simulation).Message, StringComparison.Ordinal);
    }

    static MemberStatus Member(Simulation simulation) =>
        simulation.Cluster(Scenario.Cluster).Status!.Members!.Single(member => $"{member.Name}-0" == Pod);
}
