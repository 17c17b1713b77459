using System.Text;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>In a ca.crt a good authority is followed by one that is cut off. The operator can speak to no member by it,
/// and must not need to for putting it right.</summary>
public sealed class DamagedAuthorityTests
{
    const string CutOff = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

    [Theory]
    [InlineData("orders-operator-tls")]
    [InlineData("orders-client-ca")]
    public void A_Secret_of_the_operators_own_is_written_anew(string secret)
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Scenario.Cluster);
        Damage(simulation, secret);
        simulation.RunUntil(
            () =>
                !Encoding.UTF8.GetString(Read(simulation, secret)["ca.crt"]).Contains(CutOff, StringComparison.Ordinal),
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Scenario.Cluster)
        );
    }

    [Fact]
    public void A_Secret_of_somebody_elses_is_named_until_it_is_put_right()
    {
        using var simulation = new Simulation();
        var issuer = new IssuerSpec
        {
            Provided = new ProvidedCertificatesSpec { Member = new LocalReference { Name = "corporate" } },
        };
        var whole = ForeignAuthority
            .Root(simulation.Now.UtcDateTime)
            .Secret("corporate", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc")
            .Data;
        simulation.Secret("corporate", whole);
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
                        blocked.Message?.StartsWith("ca.crt of Secret corporate", StringComparison.Ordinal) == true
                    ) == true,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Scenario.Cluster)
        );
        simulation.Secret("corporate", whole);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    static void Damage(Simulation simulation, string secret)
    {
        var entries = Read(simulation, secret);
        entries["ca.crt"] = [.. entries["ca.crt"], .. Encoding.UTF8.GetBytes(CutOff)];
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
