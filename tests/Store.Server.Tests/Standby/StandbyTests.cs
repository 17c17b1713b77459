using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

[Tier2]
public sealed class StandbyTests
{
    [Fact]
    public async Task A_standby_has_the_revisions_users_tenants_and_leases_of_its_primary_and_only_serves_stale_reads()
    {
        await using var sites = await StartAsync(b: ["--max-request-bytes=65536"]);
        var (primary, standby) = (sites.A.Root, sites.B.Root);
        var shop = await sites.A.CreateTenantAsync("shop");
        await shop.PutAsync("kept", "1", (await shop.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, Options)).ID);
        await primary.PutAsync("a", "1");
        await primary.Kv.CompactAsync(new() { Revision = await primary.PutAsync("a", "2") }, Options);
        var copied = await primary.PutAsync("large", new string('x', 300_000));
        await sites.FollowAsync(copied);
        using var watch = await WatchAsync(standby, copied + 1);

        await (await sites.A.CreateTenantAsync("late")).PutAsync("b", "2");
        await shop.Leases.LeaseRevokeAsync(new() { ID = 7 }, Options);
        var last = await primary.PutAsync("large", new string('y', 300_000));
        await sites.LinksOfB.UntilFollowingAsync(last, Token);

        Assert.Equal(copied + 1, (await NextAsync(watch)).Events[0].Kv.ModRevision);
        Assert.Equal(await ListAsync(primary), await ListAsync(standby));
        Assert.Equal(
            (await primary.Maintenance.HashKVAsync(new(), Options)).Hash,
            (await standby.Maintenance.HashKVAsync(new(), Options)).Hash
        );
        Assert.Equal("b", Assert.Single(await ListAsync(await sites.B.ConnectAsync("late"))).Key.ToStringUtf8());
        await Wait.UntilAsync(async () =>
            (await standby.Tenants.GetAsync(new() { Name = "shop" }, Options)).Tenant.Leases == 0
        );
        Assert.Contains("standby", await RejectedAsync(StatusCode.Unavailable, () => standby.PutAsync("a")));
        await RejectedAsync(StatusCode.Unavailable, () => standby.GetAsync("a"));
        await RejectedAsync(StatusCode.Unavailable, () => sites.B.AddUserAsync("intruder"));
        Assert.Equal(HttpStatusCode.OK, await PrimaryProbeAsync(sites.A.Members[0]));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PrimaryProbeAsync(sites.B.Members[0]));
    }

    [Fact]
    public async Task A_switchover_and_a_failback_lose_nothing_and_watches_resume()
    {
        await using var sites = await StartAsync(sizeOfB: 3);
        var (a, b) = (sites.A.Root, sites.B.Root);
        var lease = await a.Leases.LeaseGrantAsync(new() { TTL = 600 }, Options);
        await sites.FollowAsync(await a.PutAsync("leased", "", lease.ID));
        await sites.LinksOfA.FollowAsync(new() { Source = sites.B.AsSource() }, Options);
        var writing = WriteUntilRejectedAsync(a);
        using var ended = await WatchAsync(a, from: 0);

        var promoted = await sites.LinksOfB.SwitchOverAsync("", Token);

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

        await sites.LinksOfA.UntilFollowingAsync(acknowledged + 1, Token);
        Assert.Equal(2ul, (await sites.LinksOfA.SwitchOverAsync("", Token)).Epochs[^1].Number);
        await sites.LinksOfB.UntilFollowingAsync(await a.PutAsync("back"), Token);
        Assert.Equal(await ListAsync(a), await ListAsync(b));
    }

    [Fact]
    public async Task A_standby_that_falls_behind_the_history_copies_again_and_survives_restarts()
    {
        await using var sites = await StartAsync();
        var (primary, member) = (sites.A.Root, sites.B.Members[0]);
        await primary.PutAsync("deleted");
        await sites.FollowAsync(await primary.PutAsync("changed", "1"));

        member.Kill();
        await primary.Kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("deleted") }, Options);
        var compacted = await primary.PutAsync("changed", "2");
        await primary.Kv.CompactAsync(new() { Revision = compacted, Physical = true }, Options);
        member.Start();
        await sites.LinksOfB.UntilFollowingAsync(compacted, Token);
        member.Kill();
        member.Start();
        await sites.LinksOfB.UntilFollowingAsync(await primary.PutAsync("later"), Token);

        Assert.Equal(await ListAsync(primary), await ListAsync(sites.B.Root));
        Assert.Equal(ClusterRole.Primary, (await sites.LinksOfB.SwitchOverAsync("", Token)).Role);
    }

    [Fact]
    public async Task A_failover_needs_force_and_fences_the_old_primary_when_it_returns()
    {
        await using var sites = await StartAsync();
        var (a, b) = (sites.A.Root, sites.B.Root);
        var lease = await a.Leases.LeaseGrantAsync(new() { TTL = 600 }, Options);
        var common = await a.PutAsync("key", "replicated");
        await sites.FollowAsync(common);
        sites.B.Members[0].Kill();
        await a.PutAsync("key", "lost", lease.ID);
        sites.A.Members[0].Kill();
        sites.B.Members[0].Start();
        await sites.LinksOfB.UntilAsync(status => status.Cluster.Progress.Problem is not null, Token);

        var message = await RejectedAsync(StatusCode.FailedPrecondition, async () =>
            await sites.LinksOfB.PromoteAsync(new(), Options)
        );
        var promoted = await sites.LinksOfB.PromoteAsync(new() { Force = true }, Options);

        Assert.Contains($"revision {common}", message);
        Assert.Equal((true, common), (promoted.Epochs[^1].Forced, promoted.Epochs[^1].StartRevision));
        using var stale = await WatchAsync(b, common + 2);
        Assert.Equal(promoted.Header.Revision, (await NextAsync(stale)).CompactRevision);
        var latest = await b.PutAsync("new");
        sites.A.Members[0].Start();
        var fenced = await sites.LinksOfA.UntilAsync(status => status.IsSuperseded, Token);
        Assert.Equal((ClusterRole.Fenced, common), (fenced.Role, fenced.DivergedAfter));
        await RejectedAsync(StatusCode.Unavailable, () => ListAsync(a));
        using var lost = sites.LinksOfA.LostWrites(new(), Options);
        Assert.True(await lost.ResponseStream.MoveNext(Token));
        Assert.Equal("lost", Assert.Single(lost.ResponseStream.Current.Writes).Event.Kv.Value.ToStringUtf8());

        await sites.LinksOfA.FollowAsync(new() { Source = sites.B.AsSource() }, Options);
        await sites.LinksOfA.UntilAsync(
            status => status.Cluster.Progress.Problem?.Reason == ProblemReason.Diverged,
            Token
        );
        var rejection = await RejectedAsync(StatusCode.FailedPrecondition, async () =>
            await sites.LinksOfA.PromoteAsync(new() { Force = true }, Options)
        );
        Assert.Contains("two primaries", rejection);
        await sites.LinksOfA.RejoinAsync(new() { Revision = common + 1 }, Options);
        await sites.LinksOfA.UntilFollowingAsync(latest, Token);
        Assert.Equal(await ListAsync(b), await ListAsync(a));
    }

    [Fact]
    public async Task A_source_with_another_identity_or_too_much_data_is_rejected_before_anything_changes()
    {
        await using var sites = await StartAsync(b: ["--quota-backend-bytes=1000000"]);
        await sites.A.Root.PutAsync("large", new string('x', 1_200_000));
        var (follow, untrusted) = (new FollowRequest { Source = sites.A.AsSource() }, sites.A.AsSource());
        untrusted.Files["ca.crt"] = sites.B.AsSource().Files["ca.crt"];
        Task<string> FollowAsync(StatusCode code, FollowRequest request) =>
            RejectedAsync(code, async () => await sites.LinksOfB.FollowAsync(request, Options));

        Assert.Contains("--quota-backend-bytes", await FollowAsync(StatusCode.ResourceExhausted, follow));
        Assert.Contains("ca.crt", await FollowAsync(StatusCode.FailedPrecondition, new() { Source = untrusted }));
        await FollowAsync(StatusCode.InvalidArgument, new() { Source = new() { Urls = { "store:2379" } } });
        Assert.Contains(
            "itself",
            await FollowAsync(StatusCode.FailedPrecondition, new() { Source = sites.B.AsSource() })
        );
        await sites.B.Root.PutAsync("own", "data");
        Assert.Contains("identity", await FollowAsync(StatusCode.FailedPrecondition, follow));

        Assert.Null((await sites.LinksOfB.StatusAsync(new(), Options)).Cluster);
        Assert.Equal("data", await sites.B.Root.GetAsync("own"));
    }

    [Fact]
    public async Task Members_with_the_flag_hold_leases_until_promotion_and_stay_primary_after_a_restart()
    {
        await using var primary = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        await using var standby = LoopbackCluster.Create(
            Product.Store,
            1,
            (string?)null,
            $"--standby-of={primary[0].ClientUrl}"
        );
        var key = ByteString.CopyFromUtf8("leased");
        var links = new ReplicationServiceClient(standby[0].Channel);
        var (kv, leases) = (new KV.KVClient(standby[0].Channel), new Lease.LeaseClient(primary[0].Channel));
        standby[0].Start();
        await links.UntilFollowingAsync(1, Token);
        await leases.LeaseGrantAsync(new() { ID = 1, TTL = 3 }, Options);
        using (var renewals = leases.LeaseKeepAlive(Options))
        {
            await new KV.KVClient(primary[0].Channel).PutAsync(new() { Key = key, Lease = 1 }, Options);
            var replicated = (await links.UntilFollowingAsync(2, Token)).Cluster.Progress.SyncedTimeMs;
            await Wait.UntilAsync(async () =>
            {
                await renewals.RequestStream.WriteAsync(new() { ID = 1 }, Token);
                await renewals.ResponseStream.MoveNext(Token);
                return (await links.StatusAsync(new(), Options)).Cluster.Progress.SyncedTimeMs > replicated + 4_500;
            });
        }

        Assert.Equal(2, (await links.SwitchOverAsync("", Token)).Epochs[^1].StartRevision);
        await Wait.UntilAsync(async () => (await kv.RangeAsync(new() { Key = key }, Options)).Count == 0);
        standby[0].Kill();
        standby[0].Start();
        await standby.WaitUntilReadyAsync(Token);
        Assert.Equal(
            4,
            (await new KV.KVClient(standby[0].Channel).PutAsync(new() { Key = key }, Options)).Header.Revision
        );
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

    static async Task<HttpStatusCode> PrimaryProbeAsync(MemberProcess member)
    {
        using var http = new HttpClient(member.NewHandler());
        using var response = await http.GetAsync(new Uri($"{member.ClientUrl}/primary"), Token);
        return response.StatusCode;
    }
}
