using System.Text;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests a ca.crt file that contains a valid CA certificate followed by a truncated certificate. The operator cannot
/// connect to any member with this bundle, so it must be able to repair the bundle without a connection.
/// </summary>
public sealed class DamagedCATests
{
    const string Truncated = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

    [Theory]
    [InlineData("orders-operator-tls")]
    [InlineData("orders-client-ca")]
    public void A_damaged_Secret_that_the_operator_owns_is_rewritten(string secret)
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Scenario.Cluster);
        Damage(simulation, secret);
        simulation.RunUntil(
            () =>
                !Encoding
                    .UTF8.GetString(Read(simulation, secret)["ca.crt"])
                    .Contains(Truncated, StringComparison.Ordinal),
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Scenario.Cluster)
        );
    }

    [Fact]
    [Tier2]
    public void The_loss_of_all_certificates_is_repaired_and_reported()
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Scenario.Cluster);
        bool IsReported()
        {
            simulation.SendEvents();
            return simulation.Table.List("events").Any(recorded => (string?)recorded["reason"] == "CAReplaced");
        }
        Assert.False(IsReported());

        // No CA can be announced in advance, so handshakes fail until the member has loaded the new certificates.
        simulation.Tls.AllowsFailures = true;
        foreach (var secret in simulation.Table.List("secrets"))
            simulation.Delete("secrets", ObjectTable.KeyOf(secret).Name);
        simulation.RunUntil(IsReported, TimeSpan.FromMinutes(1), () => simulation.Describe(Scenario.Cluster));
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.Tls.AllowsFailures = false;
        simulation.Run(TimeSpan.FromSeconds(10));
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    [Fact]
    public void A_damaged_user_provided_Secret_is_reported_until_it_is_fixed()
    {
        using var simulation = new Simulation();
        var issuer = new IssuerSpec
        {
            Provided = new ProvidedCertificatesSpec { Member = new LocalReference { Name = "corporate" } },
        };
        var intact = ExternalCA
            .Root(simulation.Now.UtcDateTime)
            .Secret("corporate", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc")
            .Data;
        simulation.Secret("corporate", intact);
        simulation.Apply(
            Scenario.Cluster,
            Scenario.Spec(1) with
            {
                Tls = new TlsSpec { Client = new ClientTlsSpec { Issuer = issuer } },
            }
        );
        simulation.RunUntilSettled(Scenario.Cluster);
        Damage(simulation, "corporate");
        simulation.RunUntil(
            () =>
                simulation
                    .Cluster(Scenario.Cluster)
                    .Status!.Blocked?.Any(blocked =>
                        blocked.Message?.StartsWith("ca.crt in Secret corporate", StringComparison.Ordinal) == true
                    ) == true,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Scenario.Cluster)
        );
        simulation.Secret("corporate", intact);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    static void Damage(Simulation simulation, string secret)
    {
        var entries = Read(simulation, secret);
        entries["ca.crt"] = [.. entries["ca.crt"], .. Encoding.UTF8.GetBytes(Truncated)];
        simulation.Secret(secret, entries);
    }

    static Dictionary<string, byte[]> Read(Simulation simulation, string secret) =>
        simulation.Table.Get("secrets", Simulation.Key(secret))!["data"]!
            .AsObject()
            .ToDictionary(
                entry => entry.Key,
                entry => Convert.FromBase64String((string)entry.Value!),
                StringComparer.Ordinal
            );
}
