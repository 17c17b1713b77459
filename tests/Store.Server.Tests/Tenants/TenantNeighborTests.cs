using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Grpc.Core;
using Store.Net.Listeners;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Testing.State.Operations;

namespace Store.Server.Tests;

/// <summary>
/// Tenants hold on to a member's resources. The member never times a client out, so a neighbor is served only if it
/// does not have to wait for them.
/// </summary>
[Tier2]
public sealed class TenantNeighborTests : IAsyncLifetime
{
    readonly List<IDisposable> unread = [];
    TenantCluster cluster = null!;
    UserClient shop = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static CallOptions Soon => new(deadline: DateTime.UtcNow.AddSeconds(25), cancellationToken: Token);

    MemberProcess Member => cluster.Members[0];

    public async ValueTask InitializeAsync()
    {
        cluster = await TenantCluster.StartAsync(
            1,
            tls: false,
            Token,
            "--memory-budget=512MiB",
            "--client-io-timeout=1h"
        );
        shop = await cluster.CreateTenantAsync("shop");
    }

    public ValueTask DisposeAsync()
    {
        unread.ForEach(call => call.Dispose());
        return cluster.DisposeAsync();
    }

    [Fact]
    public async Task Unread_range_streams_delay_no_other_list_and_can_be_read_later()
    {
        var slow = await cluster.CreateTenantAsync("slow");
        await Task.WhenAll(FillAsync(slow, 200, 20_000), FillAsync(shop, 200, 20_000));
        var streams = Enumerable
            .Range(0, 40)
            .Select(_ => slow.Kv.RangeStream(Prefix("k"), cancellationToken: Token))
            .ToList();
        unread.AddRange(streams);
        await Task.WhenAll(streams.Select(stream => stream.ResponseHeadersAsync))
            .WaitAsync(TimeSpan.FromSeconds(25), Token);

        foreach (var client in new[] { shop, slow })
        {
            using var list = client.Kv.RangeStream(Prefix("k"), Soon);
            Assert.Equal(200, await CountAsync(list));
            Assert.Equal(200, (await client.Kv.RangeAsync(Prefix("k"), Soon)).Kvs.Count);
        }
        Assert.Equal(200, await CountAsync(streams[0]));
    }

    [Theory]
    [Soak(Shard.Tenants)]
    [InlineData(2)]
    [InlineData(12)]
    public async Task Unread_large_events_and_values_do_not_keep_those_of_a_neighbor_waiting(int attackers)
    {
        for (var i = 0; i < attackers; i++)
        {
            var evil = await cluster.CreateTenantAsync($"evil{i}");
            for (var stream = 0; stream < 10; stream++)
                await WatchAsync(evil, new(cancellationToken: Token));
            await FillAsync(evil, 2, 1_000_000);
            unread.AddRange(
                Enumerable.Range(0, 10).Select(_ => evil.Kv.RangeStream(Prefix("k"), cancellationToken: Token))
            );
        }
        var watch = await WatchAsync(shop, Soon);
        await FillAsync(shop, 1, 1_000_000);

        Assert.True(await watch.MoveNext(Token));
        Assert.Single(watch.Current.Events);
        Assert.Single((await shop.Kv.RangeAsync(Prefix("k"), Soon)).Kvs);
    }

    [Theory]
    [Soak(Shard.Tenants)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unfinished_large_requests_do_not_keep_that_of_a_neighbor_waiting(bool hasScraped)
    {
        for (var i = 0; i < 12; i++)
        {
            var http = new HttpClient(NoisyClientTests.CreateHandlerFrom($"127.0.0.{2 + i}"))
            {
                DefaultRequestVersion = HttpVersion.Version20,
                DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            unread.Add(http);
            if (hasScraped)
            {
                // A scrape identifies the connection's user, but does not add the connection to its tenant.
                var evil = await cluster.CreateTenantAsync($"evil{i}");
                http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", evil.Token);
                await http.GetAsync(Member.ClientUrl + "/metrics", Token);
            }
            // The request announces 1.4 MB, and is never authenticated because it never arrives.
            var content = new NoisyClientTests.UnfinishedMessage(0, 0, 0x16, 0, 0, 1);
            _ = http.PostAsync(Member.ClientUrl + "/etcdserverpb.KV/Put", content, Token);
            await content.Started;
        }
        await Wait.UntilAsync(async () =>
            await Member.MetricAsync("storecluster_requests_queued_total", cluster.Root.Token) > 0
        );
        await FillAsync(shop, 1, 1_450_000).WaitAsync(TimeSpan.FromSeconds(25), Token);
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task Unread_gateway_responses_do_not_keep_a_large_read_of_a_neighbor_waiting()
    {
        const string Read = """{"request_range":{"key":"azA="}}""";
        await FillAsync(shop, 1, 1_400_000);
        for (var i = 0; i < 3; i++)
        {
            var evil = await cluster.CreateTenantAsync($"evil{i}");
            await FillAsync(evil, 1, 1_000_000);
            var http = new HttpClient { Timeout = TimeSpan.FromSeconds(60) };
            unread.Add(http);
            using var request = new HttpRequestMessage(HttpMethod.Post, Member.ClientUrl + "/v3/kv/txn")
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new StringContent($$"""{"success":[{{Read}},{{Read}}]}"""),
            };
            request.Headers.TryAddWithoutValidation("Authorization", evil.Token);
            unread.Add(await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token));
        }
        Assert.Single((await shop.Kv.RangeAsync(Prefix("k"), Soon)).Kvs);
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task A_nested_read_is_not_written_to_the_log_even_if_it_waits_for_a_large_deletion()
    {
        const string Logged = "etcd_disk_wal_write_bytes_total";
        foreach (var keys in Keys("k", 20_000).Chunk(2_000))
            await shop.Kv.TxnAsync(Txn(keys.Select(Put)), Soon);
        var read = Txn([Read(new(Prefix("k")) { CountOnly = true }), AuthMachine.Get(new string('x', 200_000))]);
        var before = await Member.MetricAsync(Logged, cluster.Root.Token);

        var deletion = shop.Kv.TxnAsync(Txn([DeletePrefix("k")]), Soon).ResponseAsync;
        do await shop.Kv.TxnAsync(read, Soon);
        while (!deletion.IsCompleted);

        await deletion;
        Assert.InRange(await Member.MetricAsync(Logged, cluster.Root.Token) - before, 1, 199_000);
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task The_work_of_a_lock_counts_toward_the_write_rate()
    {
        await shop.Kv.TxnAsync(Txn(Keys("lock/", 2_000).Select(Put)), Soon);
        var lease = await shop.Leases.LeaseGrantAsync(new() { TTL = 600 }, Soon);
        var before = await WrittenAsync();
        var request = new Protocol.V3lockpb.LockRequest { Name = Machine.Text("lock"), Lease = lease.ID };
        unread.Add(new Protocol.V3lockpb.Lock.LockClient(shop.Invoker).LockAsync(request, Soon));
        await Wait.UntilAsync(async () => await WrittenAsync() > before + 100_000);

        async Task<long> WrittenAsync() =>
            (await cluster.Root.Tenants.ListAsync(new(), Soon)).Tenants[0].Load.WrittenBytes;
    }

    /// <summary>Together, the values would exceed the memory budget.</summary>
    [Fact]
    [Soak(Shard.Tenants)]
    public async Task Waiting_candidates_do_not_keep_the_values_that_they_have_replaced()
    {
        var evil = await cluster.CreateTenantAsync("evil", new() { WriteBytesPerSecond = -1 });
        var election = new Protocol.V3electionpb.Election.ElectionClient(evil.Invoker);
        var value = new string('v', 1_500_000);
        await evil.PutAsync("e/0");
        await evil.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, Soon);
        for (var i = 0; i < 280; i++)
        {
            var revision = await evil.PutAsync("e/7", value);
            unread.Add(election.CampaignAsync(new() { Name = Machine.Text("e"), Lease = 7 }, cancellationToken: Token));
            var replaced = Soon;
            while ((await shop.Kv.RangeAsync(Prefix("k"), replaced)).Header.Revision == revision) { }
        }
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task A_flood_of_frames_does_not_occupy_all_threads()
    {
        byte[] settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        byte[] unknown = [0, 0, 0, 0x50, 0, 0, 0, 0, 0];
        byte[] frames = [.. Enumerable.Repeat(unknown, 100_000).SelectMany(frame => frame)];
        using var done = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var floods = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Task.Run(FloodAsync, Token)));

        var all = Soon;
        for (var i = 0; i < 50; i++)
            await shop.Kv.TxnAsync(Txn([AuthMachine.Put("k")]), all);

        await done.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => floods);

        async Task FloodAsync()
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, Member.ClientPort, done.Token);
            await socket.SendAsync((byte[])[.. ProtocolPreface.Http2, .. settings], done.Token);
            while (true)
                await socket.SendAsync(frames, done.Token);
        }
    }

    [Fact]
    public async Task A_user_that_fills_the_memory_for_tokens_loses_only_its_own()
    {
        var user = new string('u', 30_000);
        await cluster.Root.Auth.UserAddAsync(new() { Name = user, Password = "secret" }, Soon);
        for (var login = 0; login < 100; login++)
            await new Auth.AuthClient(Member.Channel).AuthenticateAsync(
                new() { Name = user, Password = "secret" },
                Soon
            );
        await shop.PutAsync("k");
    }

    [Fact]
    public async Task Top_lists_the_busiest_tenant_first()
    {
        await cluster.CreateTenantAsync("idle");
        await WatchAsync(shop, Soon);
        var top = ManagedCluster.RunStoreAsync(["tenant", "top", "-o", "json", .. cluster.Root.Flags]);
        while (!top.IsCompleted)
            await shop.PutAsync("busy");

        var first = JsonNode.Parse((await top).Succeeded().Output)!["tenants"]![0]!;
        Assert.Equal("shop", $"{first["name"]}");
        Assert.Equal("1", $"{first["load"]!["watches"]}");
        Assert.NotEqual("0", $"{first["load"]!["requests"] ?? 0}");
    }

    static async Task FillAsync(UserClient client, int keys, int valueBytes)
    {
        for (var key = 0; key < keys; key++)
            await client.PutAsync($"k{key}", new string('v', valueBytes));
    }

    static async Task<int> CountAsync(AsyncServerStreamingCall<RangeStreamResponse> list) =>
        await list.ResponseStream.ReadAllAsync(Token).Select(chunk => chunk.RangeResponse.Kvs.Count).SumAsync(Token);

    async Task<IAsyncStreamReader<WatchResponse>> WatchAsync(UserClient client, CallOptions options)
    {
        var watch = client.Watch.Watch(options);
        unread.Add(watch);
        var keys = Prefix("k");
        await watch.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = keys.Key, RangeEnd = keys.RangeEnd },
            },
            Token
        );
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        return watch.ResponseStream;
    }
}
