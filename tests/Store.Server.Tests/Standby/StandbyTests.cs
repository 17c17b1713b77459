using Grpc.Core;
using Store.Protocol.Replication;
using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

[Tier2]
public sealed class StandbyTests
{
    [Fact]
    public async Task A_standby_has_the_revisions_users_tenants_and_leases_of_its_primary_and_only_serves_stale_reads()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        b.Erase();
        var primary = a.Root;
        var shop = await a.CreateTenantAsync("shop");
        await shop.PutAsync("kept", "1", (await shop.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, Options)).ID);
        await primary.PutAsync("a", "1");
        await primary.Kv.CompactAsync(new() { Revision = await primary.PutAsync("a", "2") }, Options);
        var copied = await primary.PutAsync("large", new string('x', 300_000));
        await b.StartAsync("--max-request-bytes=65536");
        await b.UntilFollowingAsync(copied);
        var standby = b.Root;
        using var watch = await WatchAsync(standby, copied + 1);

        await (await a.CreateTenantAsync("late")).PutAsync("b", "2");
        await shop.Leases.LeaseRevokeAsync(new() { ID = 7 }, Options);
        var last = await primary.PutAsync("large", new string('y', 300_000));
        await b.UntilFollowingAsync(last);

        Assert.Equal(copied + 1, (await NextAsync(watch)).Events[0].Kv.ModRevision);
        Assert.Equal(await ListAsync(primary), await ListAsync(standby));
        Assert.Equal(
            (await primary.Maintenance.HashKVAsync(new(), Options)).Hash,
            (await standby.Maintenance.HashKVAsync(new(), Options)).Hash
        );
        Assert.Equal("b", Assert.Single(await ListAsync(b.As("late"))).Key.ToStringUtf8());
        Assert.NotNull((await b.As("late").History.HealthAsync(new(), Options)).Standby);
        await Wait.UntilAsync(async () =>
            (await standby.Tenants.GetAsync(new() { Name = "shop" }, Options)).Tenant.Leases == 0
        );
        Assert.Matches(
            $"is a standby.*site a at {a.Urls[0]}",
            await RejectedAsync(StatusCode.Unavailable, () => standby.PutAsync("a"))
        );
        await RejectedAsync(StatusCode.Unavailable, () => standby.GetAsync("a"));
        await RejectedAsync(StatusCode.Unavailable, () => b.CreateTenantAsync("intruder"));
        Assert.Equal("""200 {"role":"primary","serving":true}""", await a.ProbeAsync());
        Assert.Equal("""503 {"role":"standby","serving":false}""", await b.ProbeAsync());
    }

    [Fact]
    public async Task A_switchover_and_a_failback_lose_nothing_and_watches_resume()
    {
        await using var sites = await SiteGroup.StartAsync([1, 3]);
        var (east, west) = sites;
        var (a, b) = (east.Root, west.Root);
        var lease = await a.Leases.LeaseGrantAsync(new() { TTL = 600 }, Options);
        await a.PutAsync("leased", "", lease.ID);
        var writing = WriteUntilRejectedAsync(a);
        using var ended = await WatchAsync(a, from: 0);

        var promoted = await west.Links.SwitchOverAsync("", Token);

        var acknowledged = await writing;
        Assert.Equal((ClusterRole.Primary, acknowledged), (promoted.Role, promoted.Epochs[^1].StartRevision));
        await RejectedAsync(StatusCode.Unavailable, async () =>
        {
            while (await ended.ResponseStream.MoveNext(Token)) { }
        });
        await RejectedAsync(StatusCode.Unavailable, () => a.GetAsync("leased"));
        using var resumed = await WatchAsync(b, acknowledged + 1);
        Assert.Equal(acknowledged + 1, await b.PutAsync("after"));
        Assert.Equal("after", Assert.Single((await NextAsync(resumed)).Events).Kv.Key.ToStringUtf8());
        Assert.InRange((await b.Leases.LeaseTimeToLiveAsync(new() { ID = lease.ID }, Options)).TTL, 480, 602);

        await east.Links.UntilFollowingAsync(acknowledged + 1, Token);
        Assert.Equal(2ul, (await east.Links.SwitchOverAsync("", Token)).Epochs[^1].Number);
        await west.Links.UntilFollowingAsync(await a.PutAsync("back"), Token);
        Assert.Equal(await ListAsync(a), await ListAsync(b));
    }

    [Fact]
    public async Task A_failover_needs_force_and_the_former_primary_serves_nothing_when_it_returns()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var common = await a.Root.PutAsync("key", "replicated");
        await b.UntilFollowingAsync(common);
        sites.Partition();
        await a.Root.PutAsync("key", "lost");
        a.Kill();
        sites.Heal();

        Assert.Contains($"use --force. The primary's writes after revision {common} ", await b.FailAsync("promote"));
        Assert.StartsWith("A failover is possible", await b.RunAsync("promote --force --dry-run"));
        Assert.Equal(ClusterRole.Standby, (await b.StatusAsync()).Role);
        var promoted = await b.Links.PromoteAsync(new() { Force = true }, Options);

        Assert.Equal((EpochCause.Failover, common), (promoted.Latest.Cause, promoted.Latest.StartRevision));
        using var stale = await WatchAsync(b.Root, common + 2);
        Assert.Equal(promoted.Header.Revision, (await NextAsync(stale)).CompactRevision);
        await b.Root.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "changed" }, Options);
        await b.Root.PutAsync("new");
        // The first write arrives long before the sites have contact.
        a.Proxies[0].Delay = b.Proxies[0].Delay = TimeSpan.FromMilliseconds(300);
        await a.StartAsync();
        await RejectedAsync(StatusCode.Unavailable, () => a.Root.PutAsync("late"));
        var fenced = await a.UntilRoleAsync(ClusterRole.Fenced);
        a.Proxies[0].Delay = b.Proxies[0].Delay = TimeSpan.Zero;
        Assert.Equal((common, common + 1), (fenced.DivergedAfter, fenced.Header.Revision));
        Assert.Contains($"site b at {b.Urls[0]}", await RejectedAsync(StatusCode.Unavailable, () => ListAsync(a.Root)));
        Assert.Contains("two primaries", await a.FailAsync("promote --force --yes"));
        await a.RunAsync("rejoin --yes");
        Assert.Equal(await ListAsync(b.Root), await ListAsync(a.Root));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task With_a_startup_timeout_a_restarted_primary_serves_and_alerts_without_its_standby()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Kill();
        b.Kill();

        await a.StartAsync("--site-startup-timeout=1s");

        await a.Member.WaitForLogAsync("without contact with every site");
        await a.Root.PutAsync("key");
        await a.UntilProblemAsync(ProblemReason.SourceUnreachable);
        Assert.Equal(1, await a.MetricAsync("""blocked{reason="SourceUnreachable",tenant=""}"""));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task Successive_failovers_to_isolated_standbys_share_no_revision_and_the_later_one_wins()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1, 1]);
        var (b, c) = (sites.All[1], sites.All[2]);
        sites.Partition();
        await b.RunAsync("promote --force --yes");
        var seen = await b.Root.PutAsync("b");
        await c.RunAsync("promote --force --yes");
        var latest = await c.Root.PutAsync("c");

        using var resumed = await WatchAsync(c.Root, seen + 1);
        Assert.Equal(latest - 1, (await NextAsync(resumed)).CompactRevision);
        sites.Heal();
        await b.UntilProblemAsync(ProblemReason.Diverged);
        await sites.All[0].UntilFollowingAsync(latest);
        Assert.Equal("c first", await KeysAsync(sites.All[0]));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_standby_whose_quota_is_too_small_reports_it_before_a_failover()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        b.Kill();
        await b.StartAsync("--quota-backend-bytes=1000000");
        await b.UntilAsync(status => status.Readiness.Warnings is [{ Reason: ProblemReason.LowerQuota }]);
        Assert.Equal(1, await b.MetricAsync("promotable"));

        await b.UntilFollowingAsync(await a.Root.PutAsync("large", new string('x', 1_200_000)));

        Assert.Equal(0, await b.MetricAsync("promotable"));
        Assert.Equal(1, await b.MetricAsync("""failed_check{reason="InsufficientQuota"}"""));
        Assert.Matches("Promotable: +no", await b.RunAsync("status"));
        Assert.Contains("--quota-backend-bytes", await b.FailAsync("promote --dry-run"));
        a.Kill();
        Assert.Contains("blocked by InsufficientQuota", await b.FailAsync("promote --force --yes"));
        await b.RunAsync("promote --force --yes --ignore InsufficientQuota");
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_standby_holds_leases_until_its_promotion_and_stays_the_primary_after_a_restart()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await a.Root.Leases.LeaseGrantAsync(new() { ID = 1, TTL = 3 }, Options);
        using (var renewals = a.Root.Leases.LeaseKeepAlive(Options))
        {
            var replicated = (await b.UntilFollowingAsync(await a.Root.PutAsync("leased", "", lease: 1)))
                .Cluster
                .Progress
                .SyncedTimeMs;
            await Wait.UntilAsync(async () =>
            {
                await renewals.RequestStream.WriteAsync(new() { ID = 1 }, Token);
                await renewals.ResponseStream.MoveNext(Token);
                return (await b.StatusAsync()).Cluster.Progress.SyncedTimeMs > replicated + 4_500;
            });
        }

        Assert.Equal(3, (await b.Links.SwitchOverAsync("", Token)).Latest.StartRevision);
        await Wait.UntilAsync(async () => await b.Root.GetAsync("leased") is null);
        b.Kill();
        await b.StartAsync();
        await b.UntilRoleAsync(ClusterRole.Primary);
        Assert.Equal(5, await b.Root.PutAsync("key"));
    }

    /// <summary>Returns the last acknowledged revision.</summary>
    static async Task<long> WriteUntilRejectedAsync(UserClient client)
    {
        for (var revision = await client.PutAsync("counter"); ; )
        {
            try
            {
                revision = await client.PutAsync("counter", $"{revision}");
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                return revision;
            }
        }
    }
}
