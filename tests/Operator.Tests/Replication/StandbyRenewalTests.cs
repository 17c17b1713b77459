using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Controller.Metrics;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Operator.Core.Tls;
using Store.Protocol.Replication;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests that the certificate alerts cover the tenants of a standby, which cannot rotate their CAs.</summary>
public sealed class StandbyRenewalTests : IDisposable
{
    readonly TenantWorld world = new(TenantWorld.Allowing);

    DateTime Now => world.Simulation.Now.UtcDateTime;

    public void Dispose() => world.Dispose();

    [Theory]
    [InlineData(TenantSecretSpec.Tls)]
    [InlineData(TenantSecretSpec.Password)]
    public void A_tenant_CA_is_overdue_until_the_user_copies_its_successor_from_the_primary(string format)
    {
        world.Apply(
            TenantWorld.Spec with
            {
                Secret = new() { Name = "etcd", Format = format },
            }
        );
        world.RunUntilReady();
        var ca = CertificateAuthority.Read(world.CASecret)!.Current;
        world.Users.Moves.Role = ClusterRole.Standby;
        world.RunUntil(TenantReasons.ClusterUnavailable);

        // The cluster's own certificates are not the subject, and expire during the jump.
        world.Simulation.Tls.AllowsFailures = true;
        world.Simulation.RunTo(new DateTimeOffset(ca.RenewAt.AddDays(1)));
        world.RunUntil(() => world.Tenant.Status!.NextRenewal?.Name == world.CASecret.Name());
        world.Simulation.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(-1, DaysUntil("renewal"), tolerance: 0.1);
        Assert.Equal((ca.NotAfter - ca.RenewAt).TotalDays / 2 - 1, DaysUntil("expiry"), tolerance: 0.1);

        var next = CertificateSigner.CreateCA("next", ca.NotAfter - ca.NotBefore, Now);
        world.Edit("secrets", Simulation.Key(world.CASecret.Name()), secret =>
        {
            secret["data"]!["next.crt"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(next.Pem));
            secret["data"]!["next.key"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(next.KeyPem!));
        });
        world.RunUntil(() => world.Tenant.Status!.NextRenewal!.RenewAt > Now);
        var bundle = OwnedSecret.Text(world.Get<V1Secret>("etcd"), CertificateSecret.CAEntry);
        Assert.Contains(next.Pem.Trim(), bundle, StringComparison.Ordinal);
    }

    /// <summary>Reads the only series of a certificate metric that belongs to a tenant.</summary>
    double DaysUntil(string time)
    {
        using var meter = new Meter(nameof(StandbyRenewalTests));
        using var exporter = new ClusterMetricsExporter(meter, TimeProvider.System);
        world.Simulation.Metrics.Export(meter);
        var series =
            $"storeoperator_certificate_{time}_timestamp_seconds"
            + """{cluster="orders",name="team/app",namespace="shop"} """;
        var line = Assert.Single(
            exporter.Write().SelectMany(chunk => Encoding.UTF8.GetString(chunk).Split('\n')),
            line => line.StartsWith(series, StringComparison.Ordinal)
        );
        var seconds = double.Parse(line[series.Length..], CultureInfo.InvariantCulture);
        return (DateTime.UnixEpoch.AddSeconds(seconds) - Now).TotalDays;
    }
}
