using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Wire;
using Store.State;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

[Tier2]
public sealed class TenantSuspensionTests(ManagedCluster fixture) : IClassFixture<ManagedCluster>
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddMinutes(1), cancellationToken: Token);

    TenantCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task Root_reads_the_TTL_of_a_paused_lease_and_learns_why_it_cannot_renew_it()
    {
        var user = await Cluster.CreateTenantAsync("leasing");
        var earlier = (await Cluster.Root.Leases.LeaseLeasesAsync(new(), Options)).Leases;
        await user.Leases.LeaseGrantAsync(new() { TTL = 600 }, Options);
        var id = (await Cluster.Root.Leases.LeaseLeasesAsync(new(), Options)).Leases.Except(earlier).Single().ID;
        await fixture.RunJsonAsync("suspend leasing");

        var lease = await Cluster.Root.Leases.LeaseTimeToLiveAsync(new() { ID = id }, Options);
        using var renewal = Cluster.Root.Leases.LeaseKeepAlive(Options);
        await renewal.RequestStream.WriteAsync(new() { ID = id }, Token);

        Assert.Equal(600, lease.GrantedTTL);
        Assert.InRange(lease.TTL, 1, 600);
        var error = await Assert.ThrowsAsync<RpcException>(() => renewal.ResponseStream.MoveNext(Token));
        Assert.Contains("suspended", error.Status.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop", false)]
    [InlineData("team", true)]
    public async Task Streams_end_and_requests_fail_until_the_tenant_is_resumed(string name, bool isRole)
    {
        var user = isRole ? await Cluster.CreateRoleTenantAsync(name) : await Cluster.CreateTenantAsync(name);
        var key = $"/{name}/a";
        await user.PutAsync(key, "kept");
        var create = new WatchRequest { CreateRequest = new() { Key = Bytes(key) } };
        using var running = user.Watch.Watch(Options);
        await running.RequestStream.WriteAsync(create, Token);
        await running.ResponseStream.MoveNext(Token);

        await fixture.RunJsonAsync($"suspend {name}");

        var ended = await Assert.ThrowsAsync<RpcException>(() => running.ResponseStream.MoveNext(Token));
        Assert.Equal(StatusCode.Unavailable, ended.StatusCode);
        using var reopened = user.Watch.Watch(Options);
        await reopened.RequestStream.WriteAsync(create, Token);
        await AssertSuspendedAsync(async () => await reopened.ResponseStream.ReadAllAsync(Token).CountAsync(Token));
        await AssertSuspendedAsync(() => user.PutAsync(key));
        await AssertSuspendedAsync(() => user.GetAsync(key));
        await AssertSuspendedAsync(() => user.Leases.LeaseLeasesAsync(new(), Options).ResponseAsync);
        await AssertSuspendedAsync(() => Cluster.ConnectAsync(name));

        await fixture.RunJsonAsync($"resume {name}");
        Assert.Equal("kept", await user.GetAsync(key));
    }

    [Fact]
    public async Task Root_can_restore_read_export_and_delete_a_suspended_tenant()
    {
        var user = await Cluster.CreateTenantAsync("held");
        var revision = await user.PutAsync("a", "original");
        await user.PutAsync("a", "changed");
        await fixture.RunJsonAsync("suspend held");

        (await fixture.RunAsync($"restore held --at {revision} --yes")).Succeeded();

        var now = await Cluster.Root.PutAsync("now");
        var shown = await ManagedCluster.RunStoreAsync([
            "show",
            "a",
            $"--at={now}",
            "--tenant=held",
            .. Cluster.Root.Flags,
        ]);
        Assert.Contains("original", shown.Succeeded().Output, StringComparison.Ordinal);
        Assert.Matches("held +Suspended", (await fixture.RunAsync("list")).Output);
        Assert.Matches("State: +Suspended", (await fixture.RunAsync("show held")).Output);
        (await fixture.RunAsync($"export held {fixture.Files["held.db"]}")).Succeeded();
        (await fixture.RunAsync("delete held --yes")).Succeeded();
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task A_lease_outlasts_a_suspension_and_expires_afterward()
    {
        var (user, root) = (await Cluster.CreateTenantAsync("leased"), Cluster.Root);
        await user.PutAsync("a", lease: (await user.Leases.LeaseGrantAsync(new() { TTL = 5 }, Options)).ID);
        await root.Tenants.UpdateAsync(new() { Name = "leased", Suspended = true }, Options);
        await root.PutAsync("later", lease: (await root.Leases.LeaseGrantAsync(new() { TTL = 6 }, Options)).ID);
        await Wait.UntilAsync(async () => await root.GetAsync("later") is null);

        var resumed = await root.Tenants.UpdateAsync(new() { Name = "leased", Suspended = false }, Options);

        Assert.Equal((1, 1), (resumed.Tenant.Keys, resumed.Tenant.Leases));
        await Wait.UntilAsync(async () => await user.GetAsync("a") is null);
    }

    static async Task AssertSuspendedAsync(Func<Task> call)
    {
        var expected = StatusMapping.ToStatus(StoreError.TenantSuspended);
        var actual = (await Assert.ThrowsAsync<RpcException>(call)).Status;
        Assert.Equal((expected.StatusCode, expected.Detail), (actual.StatusCode, actual.Detail));
    }
}
