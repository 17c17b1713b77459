using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Tests what the reconcile of a StoreCluster does for tenants.</summary>
public sealed class TenantClusterTests
{
    [Fact]
    public void Settings_follow_the_spec_and_manual_settings_are_left_alone()
    {
        using var world = new TenantWorld(tenants: null);
        var settings = world.Users.Tenants.Settings;
        settings.DefaultLimits.MaxLeases = 7;
        Assert.Empty(world.WritesDuring(world.Resync));

        var limits = new TenantLimitsSpec
        {
            Leases = 1,
            Watches = 2,
            Connections = 3,
            WriteBytesPerSecond = new("4Ki"),
        };
        world.Configure(
            new()
            {
                RoleTenants = true,
                DefaultQuota = new("1Mi"),
                DefaultLimits = limits,
            }
        );
        Assert.True(settings.RoleTenants);
        Assert.Equal(
            new()
            {
                QuotaBytes = 1 << 20,
                MaxLeases = 1,
                MaxWatches = 2,
                MaxConnections = 3,
                WriteBytesPerSecond = 4096,
            },
            settings.DefaultLimits
        );

        world.Configure(new() { MaxQuota = new("2Mi") });
        Assert.Equal(
            (false, 2L << 20, 0L),
            (settings.RoleTenants, settings.DefaultLimits.QuotaBytes, settings.DefaultLimits.MaxLeases)
        );

        world.Configure(tenants: null);
        Assert.Equal(0, settings.DefaultLimits.QuotaBytes);
        Assert.Null(world.Simulation.Cluster(Cluster).Status!.Tenants);
    }

    [Fact]
    public void Overcommitted_quotas_are_reported_and_authentication_cannot_be_removed()
    {
        using var world = new TenantWorld(Allowing with { MaxQuota = new("4Gi") });
        string? ReasonOf(string type) => world.Simulation.Condition(Cluster, type)?.Reason;
        Assert.Equal("TenantsConfigured", world.Simulation.Cluster(Cluster).Status!.Tenants!.Reason);
        world.Apply(Spec with { Quota = new("3Gi") });
        world.RunUntil(() => world.Simulation.Cluster(Cluster).Status!.Tenants!.Reason == "QuotaOvercommitted");
        var status = world.Simulation.Cluster(Cluster).Status!.Tenants!;
        Assert.Equal((1, 3L << 30, true), (status.Count, status.CommittedBytes, status.Overcommitted));

        world.Simulation.Apply(Cluster, ClusterSpec(Allowing) with { Auth = null });
        world.Resync();
        Assert.Equal("InvalidSpec", ReasonOf(ConditionTypes.Stalled));
        Assert.True(world.Users.Enabled);
        world.RunUntil(TenantReasons.TenantReady);
    }

    [Fact]
    public void The_DataStore_Secret_has_what_Kamaji_needs_and_is_removed_on_request()
    {
        using var world = new TenantWorld(new() { DataStoreSecret = true });
        var status = world.Simulation.Cluster(Cluster).Status!.Tenants!.DataStore!;
        Assert.Equal(["orders.shop.svc:2379"], status.Endpoints);
        V1Secret? Secret(string name) => world.Get<V1Secret>(name, Simulation.Namespace);
        string Entry(string key) => OwnedSecret.Text(Secret(status.SecretName!), key)!;
        void AssertUsable()
        {
            using var ca = X509Certificate2.CreateFromPem(Entry("ca.crt"), Entry("ca.key"));
            using var root = X509Certificate2.CreateFromPem(Entry("tls.crt"), Entry("tls.key"));
            Assert.Equal(("CN=root", ca.Subject), (root.Subject, root.Issuer));
            Assert.Equal("EC PRIVATE KEY", Entry("ca.key")[PemEncoding.Find(Entry("ca.key")).Label]);
            var member = Secret("orders-1-server-tls");
            Assert.True(TenantCertificateTests.IsTrusted(world, Entry("tls.crt"), OwnedSecret.Text(member, "ca.crt")!));
            Assert.True(TenantCertificateTests.IsTrusted(world, OwnedSecret.Text(member, "tls.crt")!, Entry("ca.crt")));
        }

        AssertUsable();
        var first = Entry("ca.key");
        var spec = ClusterSpec(new() { DataStoreSecret = true });
        world.Simulation.Apply(Cluster, spec with { Tls = new() { RotateCABefore = world.Table.Now } });
        world.RunUntil(() => Entry("ca.key") != first);
        AssertUsable();

        world.Configure(new());
        Assert.Null(Secret(status.SecretName!));
    }
}
