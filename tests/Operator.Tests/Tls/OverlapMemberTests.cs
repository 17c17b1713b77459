using Operator.Api;
using Operator.Core.Tls;
using Xunit;
using static Operator.Tests.TrustWorld;

namespace Operator.Tests;

/// <summary>Tests the members that are created after an external issuer has switched to another client CA.</summary>
public sealed class OverlapMemberTests : IDisposable
{
    readonly TrustWorld world = new();

    Simulation Simulation => world.Simulation;

    public void Dispose() => world.Dispose();

    [Fact]
    public void The_client_Service_omits_members_without_the_old_CA_until_the_overlap_ends()
    {
        var tls = new TlsSpec { Client = new() { Issuer = CertManager } };
        Simulation.InstallCertManager();
        world.Start(tls, replicas: 1);
        Simulation.CertManager!.CA = world.NewCA();
        world.Apply(tls);
        world.RunUntil(() =>
        {
            Assert.Equal(["orders-1-0"], world.Endpoints());
            return world.IsWaitingForClients() && Simulation.IsSettled(Orders);
        });
        Assert.Contains(
            "already cannot connect to orders-2, orders-3,",
            world.Condition.Message,
            StringComparison.Ordinal
        );

        // The other members are better than none.
        Simulation.Safety.RecordDisruption();
        Simulation.Delete("pods", "orders-1-0");
        world.RunUntil(() => world.Endpoints().Contains("orders-2-0"));
        world.RunUntil(() => world.Endpoints() is ["orders-1-0"] && Simulation.IsSettled(Orders));

        world.Confirm();
        world.RunUntil(() => world.Status.ClientRotation is null);
        Assert.Equal(3, world.Endpoints().Count);
    }

    [Fact]
    [Tier2]
    public void The_members_of_a_restore_get_the_old_provided_certificate_during_the_overlap()
    {
        var first = world.NewCA();
        world.Provide(first);
        StartWithBackups(Provided);
        world.Provide(world.NewCA());
        world.RunUntil(world.IsWaitingForClients);
        Restore();
        Assert.Null(Simulation.Tls.RejectionOf(world.ClientOf(first, first.Pem)));
    }

    [Fact]
    [Tier2]
    public void A_restore_that_is_the_first_to_meet_the_new_CA_of_cert_manager_is_reported()
    {
        Simulation.InstallCertManager();
        StartWithBackups(CertManager);
        Simulation.CertManager!.CA = world.NewCA();
        // No member can have a certificate that an application with the old Secret accepts.
        Simulation.Tls.AllowsFailures = true;
        Restore();
        Assert.Equal(nameof(TlsReasons.CARotationPending), world.Condition.Reason);
        Assert.Contains("already cannot connect to orders-2,", world.Condition.Message, StringComparison.Ordinal);
        Assert.Equal(["orders-2-0"], world.Endpoints());
    }

    [Fact]
    public void The_overlap_starts_again_when_the_issuer_switches_to_a_third_CA()
    {
        world.Provide(world.NewCA());
        world.Start(
            new TlsSpec
            {
                Client = new() { Issuer = Provided },
                CAOverlapSeconds = 86_400,
            },
            replicas: 1
        );
        world.Provide(world.NewCA());
        world.RunUntil(world.IsWaitingForClients);
        Simulation.RunTo(Simulation.Now.AddHours(23));
        world.Provide(world.NewCA());
        world.RunUntil(() => !world.IsWaitingForClients());
        world.RunUntil(world.IsWaitingForClients);
        var left = world.Status.ClientRotation!.OverlapEndsAt!.Value - Simulation.Now.UtcDateTime;
        Assert.Equal(24, left.TotalHours, tolerance: 0.1);
    }

    void StartWithBackups(IssuerSpec issuer) =>
        Simulation.ApplyBackedUp(Orders, Scenario.Spec(1) with { Tls = new() { Client = new() { Issuer = issuer } } });

    void Restore()
    {
        Simulation.Restore(
            "back",
            new()
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        Simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        Simulation.RunUntilSettled(Orders);
    }
}
