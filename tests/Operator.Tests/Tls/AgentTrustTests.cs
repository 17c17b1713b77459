using Operator.Api;
using Operator.Core.Tls;
using Xunit;
using static Operator.Tests.TrustWorld;

namespace Operator.Tests;

/// <summary>Tests that a client CA rotation does not cut off a backup agent that has its own pod.</summary>
public sealed class AgentTrustTests : IDisposable
{
    const string Claim = "nfs",
        Agent = "orders-1-backup-0";

    readonly TrustWorld world = new();

    Simulation Simulation => world.Simulation;

    public void Dispose() => world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_phase_waits_for_an_agent_whose_files_are_outdated(bool isProvided)
    {
        Start(isProvided);
        Simulation.Kubernetes.StaleAgents.Add(Agent);
        Rotate(isProvided);
        AssertWaits(RotationStatus.Announcing, TlsReasons.CANotTrustedYet);
        Simulation.Kubernetes.StaleAgents.Clear();
        world.RunUntil(world.IsWaitingForClients);

        Simulation.Kubernetes.StaleAgents.Add(Agent);
        Simulation.Run(TimeSpan.FromSeconds(20));
        world.Confirm();
        AssertWaits(RotationStatus.Reissuing, TlsReasons.CertificateNotLoaded);
        Simulation.Kubernetes.StaleAgents.Clear();
        world.RunUntil(() => world.Status.ClientRotation is null);
    }

    [Fact]
    public void An_agent_that_does_not_respond_delays_a_rotation_only_until_its_kubelet_had_time()
    {
        Start(isProvided: true);
        var pod = Simulation.Table.Get("pods", Simulation.Key(Agent))!;
        Simulation.Store.Backups.Silent.Add((string)pod["status"]!["podIP"]!);
        Rotate(isProvided: true);
        var start = Simulation.Now;
        world.RunUntil(world.IsWaitingForClients);
        Assert.InRange((Simulation.Now - start).TotalSeconds, 120, 150);
    }

    static StoreClusterSpec Spec(bool isProvided)
    {
        var spec = Scenario.BackedUp(Scenario.Spec(1), Claim);
        return spec with
        {
            Backup = spec.Backup! with { Target = new() { Volume = new() { ClaimName = Claim } } },
            Tls = isProvided ? new() { Client = new() { Issuer = Provided } } : new(),
        };
    }

    void Start(bool isProvided)
    {
        Simulation.Store.Backups.Buckets.Add(Claim);
        world.Provide(world.NewCA());
        Simulation.Apply(Orders, Spec(isProvided));
        Simulation.RunUntilBackedUp(Orders);
    }

    void Rotate(bool isProvided)
    {
        if (isProvided)
            world.Provide(world.NewCA());
        else
            Simulation.Apply(
                Orders,
                Spec(isProvided) with
                {
                    Tls = new() { RotateCABefore = $"{Simulation.Now.UtcDateTime:s}Z" },
                }
            );
    }

    void AssertWaits(string phase, Reason reason)
    {
        Simulation.Run(TimeSpan.FromSeconds(40));
        Assert.Equal(phase, world.Status.ClientRotation?.Phase);
        Assert.Contains(Simulation.Cluster(Orders).Status!.Blocked!, blocked =>
            blocked.Reason == reason && blocked.Message!.EndsWith($"delete pod {Agent}", StringComparison.Ordinal)
        );
    }
}
