using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Store.Protocol.Replication;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Tests that a tenant's credentials keep working when another cluster takes over its data.</summary>
public sealed class TenantTakeoverTests : IDisposable
{
    const string West = "west";

    readonly TenantWorld world = new(Allowing);
    readonly SimulatedUsers west;
    readonly V1Secret credentials;
    readonly string user;

    public TenantTakeoverTests()
    {
        world.Simulation.Secret("sites", new Dictionary<string, byte[]> { ["replication.key"] = [.. Key] });
        world.Simulation.Apply(West, ClusterSpec(Allowing));
        world.Simulation.RunUntilSettled(West);
        west = world.Simulation.Store.Groups[^1].Users;
        world.Apply(Spec);
        world.RunUntilReady();
        credentials = world.Get<V1Secret>("etcd")!;
        user = world.Tenant.Status!.User!;
        west.Tenants.All[StoreName] = world.Stored.Clone();
        west.Users[user] = world.Users.Users[user];
    }

    static ReadOnlySpan<byte> Key => "0123456789abcdef0123456789abcdef"u8;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier2]
    public void A_StoreTenant_follows_a_promotion_and_returns_with_the_same_credentials(bool isFailover)
    {
        JoinSites();
        Request(West);
        world.Resync();
        Assert.Equal(Cluster, world.Tenant.HostCluster.Name);

        if (isFailover)
            world.Simulation.Apply(Cluster, SiteSpec("east") with { Suspend = true });
        else
            SetRole(world.Users, ClusterRole.Standby, epoch: 1);
        SetRole(west, ClusterRole.Primary, epoch: 1);
        AssertServedBy(West, west);

        world.Simulation.Apply(Cluster, SiteSpec("east"));
        SetRole(west, ClusterRole.Standby, epoch: 2);
        SetRole(world.Users, ClusterRole.Primary, epoch: 2);
        world.Resync();
        Assert.Equal([user], world.TenantUsers);
        Request(Cluster);
        AssertServedBy(Cluster, world.Users);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreTenant_does_not_follow_a_site_that_has_missed_a_failover()
    {
        JoinSites();
        SetRole(west, ClusterRole.Primary, epoch: 0);
        SetRole(world.Users, ClusterRole.Primary, epoch: 1);
        world.Resync();
        Request(West);
        world.Resync();
        Assert.Equal(Cluster, world.Tenant.HostCluster.Name);
        Assert.Equal("Moving", world.Condition(ConditionTypes.Reconciling)?.Reason);
    }

    [Fact]
    public void A_StoreTenant_follows_a_restored_copy_only_after_its_cluster_is_gone()
    {
        Request(West);
        world.RunUntil(() => world.Condition(ConditionTypes.Stalled)?.Reason == "TenantConflict");
        world.Simulation.Delete("storeclusters", Cluster);
        AssertServedBy(West, west);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_StoreTenant_of_another_site_keeps_the_credentials_until_it_is_recreated()
    {
        JoinSites();
        SetRole(world.Users, ClusterRole.Standby, epoch: 1);
        SetRole(west, ClusterRole.Primary, epoch: 1);
        world.Resync();
        Recreate();
        Assert.Equal(2, west.Tenants.UsersOf(StoreName).Count());
        Assert.Contains(user, west.Tenants.UsersOf(StoreName));
        AssertTrusted(west);

        var revoked = world.Tenant.Status!.User!;
        var restored = west.Users[revoked];
        Recreate();
        Assert.Equal([world.Tenant.Status!.User!], west.Tenants.UsersOf(StoreName));
        west.Users[revoked] = restored;
        world.Resync();
        Assert.Equal([world.Tenant.Status!.User!], west.Tenants.UsersOf(StoreName));
    }

    public void Dispose() => world.Dispose();

    static StoreClusterSpec SiteSpec(string site) =>
        ClusterSpec(Allowing) with
        {
            Replication = Site.Sites with { Site = site },
        };

    static void SetRole(SimulatedUsers store, ClusterRole role, ulong epoch) =>
        (store.Moves.Role, store.Moves.Epoch) = (role, epoch);

    void JoinSites()
    {
        SetRole(west, ClusterRole.Standby, epoch: 0);
        world.Simulation.Apply(Cluster, SiteSpec("east"));
        world.Simulation.Apply(West, SiteSpec(West));
        world.Resync();
    }

    void Request(string cluster) => world.Apply(Spec with { ClusterRef = Spec.ClusterRef with { Name = cluster } });

    void Recreate()
    {
        world.Delete("storetenants", Name);
        Request(West);
        world.RunUntilReady();
        world.Resync();
    }

    void AssertServedBy(string cluster, SimulatedUsers store)
    {
        world.RunUntil(() => world.Tenant.HostCluster.Name == cluster);
        world.RunUntil(TenantReasons.TenantReady);
        world.Resync();
        Assert.Equal($"{cluster}.shop.svc.cluster.local", world.Get<V1Service>("app-tenant")!.Spec.ExternalName);
        Assert.Equal(credentials.ResourceVersion(), world.Get<V1Secret>("etcd")!.ResourceVersion());
        Assert.Equal([user], store.Tenants.UsersOf(StoreName));
        AssertTrusted(store);
    }

    void AssertTrusted(SimulatedUsers store)
    {
        var endpoint = store.Tenants.All[StoreName].Endpoint;
        var ca = OwnedSecret.Text(credentials, "ca.crt")!;
        Assert.Equal(ca, endpoint.ClientCaPem.ToStringUtf8());
        Assert.True(TenantCertificateTests.IsTrusted(world, endpoint.CertificatePem.ToStringUtf8(), ca));
    }
}
