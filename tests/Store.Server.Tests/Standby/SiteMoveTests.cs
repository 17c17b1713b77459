using Grpc.Core;
using Store.Protocol.Replication;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

/// <summary>Combines a tenant's move with a failover of its source or its target.</summary>
[Soak(Shard.Standby)]
public sealed class SiteMoveTests
{
    [Fact]
    public async Task A_move_completes_only_when_the_standby_of_its_source_has_the_fence()
    {
        await using var sites = await SiteGroup.StartAsync();
        await using var target = await TenantCluster.StartAsync(1, tls: true, Token);
        var (a, b) = sites;
        var shop = await a.CreateTenantAsync("shop");
        await b.UntilFollowingAsync(await shop.PutAsync("key"));
        var links = new ReplicationServiceClient(target.Root.Invoker);
        await links.FollowAsync(
            new() { Tenant = "shop", Source = ReplicationCalls.SourceOf(a.Cluster, a.Root.Flags, "shop") },
            Options
        );
        sites.Partition();

        await Assert.ThrowsAsync<IOException>(() => links.SwitchOverAsync("shop", Token));

        await links.UntilAsync(status => status.Tenants[0].Link.Intent == LinkIntent.Follow, Token);
        sites.Heal();
        await b.UntilFollowingAsync(await shop.PutAsync("key"));
        await links.SwitchOverAsync("shop", Token);
        a.Kill();
        await b.RunAsync("promote --force --yes");
        await RejectedAsync(StatusCode.Unavailable, () => b.As("shop").PutAsync("key"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_source_that_is_restored_to_before_a_move_does_not_serve_the_tenant(bool isDeleted)
    {
        await using var sites = await SiteGroup.StartAsync();
        await using var target = await TenantCluster.StartAsync(1, tls: true, Token);
        var (a, b) = sites;
        var revision = await (await a.CreateTenantAsync("shop")).PutAsync("key");
        var snapshot = await a.SaveSnapshotAsync();
        var links = new ReplicationServiceClient(target.Root.Invoker);
        await links.FollowAsync(
            new() { Tenant = "shop", Source = ReplicationCalls.SourceOf(a.Cluster, a.Root.Flags, "shop") },
            Options
        );
        await links.SwitchOverAsync("shop", Token);
        if (isDeleted)
        {
            await a.Root.Tenants.DeleteAsync(new() { Name = "shop", WithData = true }, Options);
            await Wait.UntilAsync(async () => (await b.Root.Tenants.ListAsync(new(), Options)).Tenants.Count == 0);
        }

        await a.RestoreAsync(snapshot);

        await a.UntilRoleAsync(ClusterRole.Primary);
        await RejectedAsync(StatusCode.Unavailable, () => a.As("shop").PutAsync("key"));
        Assert.Contains($"restore after revision {revision},", await a.RunAsync("status"));
        await b.UntilProblemAsync(ProblemReason.Diverged);
        Assert.Contains("changes to users, roles or tenants", (await b.TryAsync("lost-writes")).Error);
    }

    [Fact]
    public async Task A_copy_whose_completion_was_lost_in_a_failover_can_be_served()
    {
        await using var sites = await SiteGroup.StartAsync();
        await using var source = await TenantCluster.StartAsync(1, tls: true, Token);
        var (a, b) = sites;
        var revision = await (await source.CreateTenantAsync("shop")).PutAsync("key", "value");
        await a.Links.FollowAsync(new() { Tenant = "shop", Source = source.AsSource("shop") }, Options);
        await b.UntilFollowingAsync((await a.Links.UntilFollowingAsync(revision, Token)).Header.Revision);
        sites.Partition();
        await a.Links.SwitchOverAsync("shop", Token);
        await b.RunAsync("promote --force --yes");

        var again = new FollowRequest { Tenant = "shop", Source = source.AsSource("shop") };
        Assert.Contains(
            "'store tenant unfence' at the source",
            await RejectedAsync(StatusCode.FailedPrecondition, async () => await b.Links.FollowAsync(again, Options))
        );
        Assert.Contains("store tenant unfence shop", (await RunAsync("move shop --promote")).Error);
        Assert.Equal(
            1,
            (await RunAsync($"restore shop --yes --at {(await b.StatusAsync()).Header.Revision}")).ExitCode
        );
        Assert.Contains("may be incomplete", (await RunAsync("unfence shop --yes")).Succeeded().Error);

        Assert.Equal("value", await b.As("shop").GetAsync("key"));

        Task<ShellResult> RunAsync(string arguments) =>
            ManagedCluster.RunStoreAsync(["tenant", .. arguments.Split(' '), .. b.Root.Flags]);
    }
}
