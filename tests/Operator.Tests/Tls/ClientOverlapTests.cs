using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests client CA rotation from the perspective of a client that loads its certificate files only once.
/// </summary>
public sealed class ClientOverlapTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    readonly Simulation simulation = new(tick: TimeSpan.FromSeconds(1));

    TlsStatus Status => simulation.Cluster(Orders).Status!.Tls!;

    public void Dispose() => simulation.Dispose();

    [Fact]
    [Tier2]
    public void A_client_with_the_old_CA_works_until_a_user_confirms_the_rotation()
    {
        var old = Rotate(new TlsSpec());
        Skip(days: 30);
        Assert.Null(simulation.Tls.RejectionOf(old));
        Assert.Null(Status.PeerRotation);
        var waiting = Status.ClientRotation!;
        Assert.Equal(150, (waiting.OverlapEndsAt!.Value - simulation.Now.UtcDateTime).TotalDays, tolerance: 1);
        var condition = Conditions.Find(
            simulation.Cluster(Orders).Status!.Conditions,
            ConditionTypes.CertificatesReady
        )!;
        Assert.Equal(("True", nameof(TlsReasons.CARotationPending)), (condition.Status, condition.Reason));
        Assert.Contains(
            $"{Annotations.ConfirmCARotation}={waiting.Replaces}",
            condition.Message,
            StringComparison.Ordinal
        );
        Assert.True(simulation.IsSettled(Orders), simulation.Describe(Orders));

        Confirm("the key of an earlier CA");
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.Equal(waiting, Status.ClientRotation);

        var restarted = simulation.Tls.ClientOf(Orders);
        Confirm(waiting.Replaces);
        RunUntilRotated(restarted);
        Assert.NotNull(simulation.Tls.RejectionOf(old));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Without_confirmation_the_rotation_continues_when_the_overlap_ends()
    {
        var old = Rotate(new TlsSpec { CAOverlapSeconds = 2 * 86_400 });
        Skip(days: 1);
        Assert.Null(simulation.Tls.RejectionOf(old));
        Skip(days: 1);
        RunUntilRotated(simulation.Tls.ClientOf(Orders));
        Assert.NotNull(simulation.Tls.RejectionOf(old));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Server_certificates_that_are_renewed_during_the_overlap_come_from_the_old_CA()
    {
        var old = Rotate(new TlsSpec());
        var loaded = Status.Loaded;
        Skip(days: 70);
        Assert.Empty(Status.Loaded!.Split(' ').Intersect(loaded!.Split(' ')));
        Assert.Null(simulation.Tls.RejectionOf(old));
        // The old CA must not trigger the alert for overdue renewals.
        Assert.True(Status.NextRenewal!.RenewAt > simulation.Now.UtcDateTime);
    }

    [Theory]
    [InlineData(true, 75)]
    [InlineData(false, 27.5)]
    public void The_overlap_ends_before_any_certificate_expires_that_cannot_be_renewed(bool hasKey, double days)
    {
        // The CA is valid for 100 more days out of 300, and the newly issued certificates are valid for 30 days.
        var old = TlsWorld.CreateCA(World.Now.AddDays(-200));
        var world = new TlsWorld(1)
            .Put(TlsSide.Client, new CertificateAuthority(old, null, null))
            .IssueAll(TlsSide.Client, World.Now);
        var rotating = new CertificateAuthority(
            hasKey ? old : old with { KeyPem = null },
            TlsWorld.CreateCA(World.Now),
            null
        );
        world.Put(TlsSide.Client, rotating).Rotation(TlsSide.Client, RotationStatus.WaitingForClients, old.KeyId);
        var end = world.Report().Tls!.ClientRotation!.OverlapEndsAt!.Value;
        Assert.Equal(days, (end - World.Now).TotalDays, tolerance: 0.01);
    }

    /// <summary>Starts a rotation and returns a client that was created before it.</summary>
    SimulatedClient Rotate(TlsSpec tls)
    {
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        var client = simulation.Tls.ClientOf(Orders);
        simulation.Apply(Orders, Scenario.Spec(3) with { Tls = tls with { RotateCABefore = $"{simulation.Now:s}Z" } });
        RunUntil(
            () => Status is { ClientRotation.Phase: RotationStatus.WaitingForClients, PeerRotation: null },
            client
        );
        simulation.Run(TimeSpan.FromMinutes(5));
        return client;
    }

    void Skip(int days)
    {
        simulation.RunTo(simulation.Now.AddDays(days));
        simulation.Run(TimeSpan.FromMinutes(2));
    }

    void Confirm(string key) => simulation.Annotate(Orders, Annotations.ConfirmCARotation, key);

    void RunUntilRotated(SimulatedClient client) => RunUntil(() => Status.ClientRotation is null, client);

    void RunUntil(Func<bool> reached, SimulatedClient client) =>
        simulation.RunUntil(
            () =>
            {
                Assert.Null(simulation.Tls.RejectionOf(client));
                return reached();
            },
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );
}
