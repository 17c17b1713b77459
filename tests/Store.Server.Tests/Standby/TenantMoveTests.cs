using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

[Tier2]
public sealed class TenantMoveTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_moved_tenant_keeps_its_credentials_leases_and_versions_and_gets_higher_revisions(bool isRole)
    {
        await using var sites = await StartAsync(tls: false);
        var shop = isRole ? await sites.A.CreateRoleTenantAsync("shop") : await sites.A.CreateTenantAsync("shop");
        var other = await sites.B.CreateRoleTenantAsync("other");
        await other.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, Options);
        using var undisturbed = other.Watch.Watch(Options);
        await undisturbed.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("/other/a") } },
            Token
        );
        await NextAsync(undisturbed);
        await shop.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 300 }, Options);
        await shop.PutAsync("/shop/deleted");
        await shop.PutAsync("/shop/a", "1");
        await sites.FollowAsync(await shop.PutAsync("/shop/a", "2", lease: 7), "shop");
        await shop.Kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("/shop/deleted") }, Options);
        var last = await shop.PutAsync("/shop/a", "3", lease: 7);
        var range = new Protocol.Etcdserverpb.RangeRequest
        {
            Key = ByteString.CopyFromUtf8("/shop/"),
            RangeEnd = ByteString.CopyFromUtf8("/shop0"),
        };
        var before = Assert.Single((await shop.Kv.RangeAsync(range, Options)).Kvs);
        using var ended = await WatchAsync(shop, new Protocol.Etcdserverpb.WatchCreateRequest { Key = before.Key });

        await sites.LinksOfB.SwitchOverAsync("shop", Token);

        await RejectedAsync(StatusCode.Unavailable, () => NextAsync(ended));
        await RejectedAsync(StatusCode.Unavailable, () => shop.GetAsync("/shop/a"));
        var moved = await sites.B.ConnectAsync("shop");
        var after = Assert.Single((await moved.Kv.RangeAsync(range, Options)).Kvs);
        Assert.True(after.ModRevision > last);
        Assert.Equal(before, new(after) { ModRevision = last });
        Assert.Equal(300, (await moved.Leases.LeaseTimeToLiveAsync(new() { ID = 7 }, Options)).GrantedTTL);
        using var stale = moved.Watch.Watch(Options);
        await stale.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = before.Key, StartRevision = last + 1 },
            },
            Token
        );
        await NextAsync(stale);
        Assert.True((await NextAsync(stale)).CompactRevision > last);
        Assert.Equal(
            await other.PutAsync("/other/a"),
            Assert.Single((await NextAsync(undisturbed)).Events).Kv.ModRevision
        );
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_tenant_that_is_suspended_during_its_move_arrives_suspended_with_its_leases()
    {
        await using var sites = await StartAsync();
        var shop = await sites.A.CreateTenantAsync("shop");
        await shop.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 300 }, Options);
        await sites.FollowAsync(await shop.PutAsync("a", "kept", lease: 7), "shop");

        await sites.A.Root.Tenants.UpdateAsync(new() { Name = "shop", Suspended = true }, Options);
        await sites.LinksOfB.SwitchOverAsync("shop", Token);

        var moved = await sites.B.ConnectAsync("shop");
        await RejectedAsync(StatusCode.Unavailable, () => shop.GetAsync("a"));
        await RejectedAsync(StatusCode.FailedPrecondition, () => moved.GetAsync("a"));
        await sites.B.Root.Tenants.UpdateAsync(new() { Name = "shop", Suspended = false }, Options);
        Assert.Equal("kept", await moved.GetAsync("a"));
        Assert.Equal(300, (await moved.Leases.LeaseTimeToLiveAsync(new() { ID = 7 }, Options)).GrantedTTL);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_move_resumes_after_both_sides_crash_and_can_be_canceled_until_the_switch()
    {
        await using var sites = await StartAsync();
        var shop = await sites.A.CreateTenantAsync("shop");
        await sites.FollowAsync(await shop.PutAsync("a"), "shop");
        foreach (var member in new[] { sites.A.Members[0], sites.B.Members[0] })
        {
            member.Kill();
            member.Start();
        }
        await sites.LinksOfA.UntilAsync(_ => true, Token);
        await sites.LinksOfB.UntilFollowingAsync(await shop.PutAsync("b"), Token);

        sites.A.Members[0].Pause();
        await sites.LinksOfB.PromoteAsync(new() { Tenant = "shop" }, Options);
        await sites.LinksOfB.CancelAsync(new() { Tenant = "shop", Remove = true }, Options);
        await Wait.UntilAsync(async () => (await sites.B.Root.Tenants.ListAsync(new(), Options)).Tenants.Count == 0);
        sites.A.Members[0].Resume();

        await sites.FollowAsync(await shop.PutAsync("c"), "shop");
        await sites.LinksOfB.SwitchOverAsync("shop", Token);
        Assert.Equal(3, (await ListAsync(await sites.B.ConnectAsync("shop"))).Count);
        await sites.LinksOfA.FollowAsync(new() { Tenant = "shop", Source = sites.B.AsSource("shop") }, Options);
        await sites.LinksOfA.SwitchOverAsync("shop", Token);
        Assert.Equal(3, (await ListAsync(shop)).Count);
        Assert.Equal(
            TenantState.Moved,
            (await sites.B.Root.Tenants.GetAsync(new() { Name = "shop" }, Options)).Tenant.State
        );
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_move_that_does_not_fit_or_would_replace_data_or_users_changes_nothing()
    {
        await using var sites = await StartAsync();
        await (await sites.A.CreateTenantAsync("shop")).PutAsync("large", new string('x', 100_000));
        await sites.B.CreateTenantAsync("small", new() { QuotaBytes = 50_000 });
        await (await sites.B.CreateTenantAsync("used")).PutAsync("own");
        await sites.B.AddUserAsync("shop", "root");
        Task<string> MoveAsync(StatusCode code, string to, string from = "shop") =>
            RejectedAsync(code, async () =>
                await sites.LinksOfB.FollowAsync(
                    new FollowRequest { Tenant = to, Source = sites.A.AsSource(from) },
                    Options
                )
            );

        Assert.Contains("quota", await MoveAsync(StatusCode.ResourceExhausted, "small"));
        Assert.Contains("has keys", await MoveAsync(StatusCode.FailedPrecondition, "used"));
        Assert.Contains("user", await MoveAsync(StatusCode.FailedPrecondition, "shop"));
        Assert.Contains("not found", await MoveAsync(StatusCode.FailedPrecondition, "new", from: "missing"));

        var tenants = (await sites.B.Root.Tenants.ListAsync(new(), Options)).Tenants;
        Assert.Equal([TenantState.Active, TenantState.Active], tenants.Select(tenant => tenant.State));
    }
}
