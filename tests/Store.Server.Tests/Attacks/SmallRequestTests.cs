using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using LocalCluster;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Wire;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Requests that are short, or never come whole, and would take much of the member.</summary>
[Trait("Length", "Long")]
public sealed class SmallRequestTests
{
    const int Requests = 10;
    const int Parts = 1_000_000;
    const string TooMany = "etcdserver: too many operations in txn request";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Two_kilobytes_that_unpack_to_a_million_comparisons_become_no_objects()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var http = TlsClientTests.Http(null);
        var packed = Packed([.. Enumerable.Repeat<byte[]>([0x0a, 0], Parts).SelectMany(bytes => bytes)]);
        Assert.InRange(packed.Length, 1, 4_000);
        var before = await AllocatedAsync(http, store);
        for (var i = 0; i < Requests; i++)
        {
            using var content = MessageOf(packed);
            using var answer = await http.PostAsync(store.Url + "/etcdserverpb.KV/Txn", content, Token);
            Assert.Equal(TooMany, Assert.Single(answer.Headers.GetValues("grpc-message")));
        }
        Assert.InRange(await AllocatedAsync(http, store) - before, 0, Requests * 30L << 20);
    }

    /// <summary>There nobody takes a turn: each waits for a leader, with its message.</summary>
    [Fact]
    public async Task Kilobytes_that_unpack_to_megabytes_wait_in_bounded_memory_for_a_leader()
    {
        const int Requests = 400;
        const int KeyBytes = 1_400_000;
        const string Leaderless = "\netcd_server_has_leader 0\n";
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 2, Token);
        cluster[1].Kill();
        using var http = TlsClientTests.Http(null);
        while (
            !(await http.GetStringAsync(cluster[0].ClientUrl + "/metrics", Token)).Contains(
                Leaderless,
                StringComparison.Ordinal
            )
        )
            await Task.Delay(50, Token);
        var before = cluster[0].ResidentBytes();

        var packed = Packed(new RangeRequest { Key = ByteString.CopyFrom(new byte[KeyBytes]) }.ToByteArray());
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var calls = Enumerable.Range(0, Requests).Select(_ => AskAsync()).ToList();
        await Task.WhenAny(calls);
        Assert.InRange(cluster[0].ResidentBytes() - before, 0, 350L << 20);
        await ended.CancelAsync();
        await Task.WhenAll(calls)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        async Task AskAsync()
        {
            using var content = MessageOf(packed);
            using var _ = await http.PostAsync(cluster[0].ClientUrl + "/etcdserverpb.KV/Range", content, ended.Token);
        }
    }

    /// <summary>Before anybody is asked for a login.</summary>
    [Theory]
    [InlineData("etcdserverpb.Watch/Watch")]
    [InlineData("etcdserverpb.Watch/watch")]
    [InlineData("etcdserverpb.Lease/LeaseKeepAlive")]
    [InlineData("etcdserverpb.Maintenance/Snapshot")]
    [InlineData("storecluster.history.HistoryService/Bounds")]
    [InlineData("grpc.health.v1.Health/Check")]
    [InlineData("grpc.reflection.v1.ServerReflection/ServerReflectionInfo")]
    public async Task Two_kilobytes_that_unpack_to_a_million_unknown_fields_become_no_objects(string method)
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var http = TlsClientTests.Http(null);
        // A watcher of "a", which is answered; and groups without content, of a number that no message has.
        byte[] watcher = [0x0a, 3, 0x0a, 1, (byte)'a'];
        var packed = Packed([.. watcher, .. Enumerable.Repeat<byte[]>([0x7b, 0x7c], Parts).SelectMany(bytes => bytes)]);
        var before = await AllocatedAsync(http, store);
        for (var i = 0; i < Requests; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.Url}/{method}")
            {
                Content = MessageOf(packed),
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        }
        Assert.InRange(await AllocatedAsync(http, store) - before, 0, Requests * 30L << 20);
    }

    [Fact]
    public async Task A_million_comparisons_as_JSON_become_no_objects()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var http = new HttpClient();
        var text = $$"""{"compare":[{{string.Join(',', Enumerable.Repeat("{}", Parts))}}]}""";
        var before = await AllocatedAsync(http, store);
        for (var i = 0; i < Requests; i++)
        {
            using var answer = await http.PostAsync(store.Url + "/v3/kv/txn", new StringContent(text), Token);
            Assert.Contains(TooMany, await answer.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        }
        Assert.InRange(await AllocatedAsync(http, store) - before, 0, Requests * 100L << 20);
    }

    [Fact]
    public async Task JSON_that_never_ends_takes_little_memory_however_much_of_it_there_is()
    {
        const int Connections = 100;
        // One client's part of the budget (128 MiB), a buffer of 1 MiB for each connection, and what the collector has
        // not taken back yet.
        const int Growth = 300 << 20;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var before = cluster[0].ResidentBytes();
        var clients = new List<TcpClient>();
        var sent = new long[Connections];
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var body = Encoding.ASCII.GetBytes("{\"value\":\"" + new string('a', 3_900_000));
        var sending = Enumerable.Range(0, Connections).Select(SendAsync).ToArray();
        // Until all is there, or nothing of it moves any more.
        for (var (last, now) = (-1L, 0L); now != last; (last, now) = (now, sent.Sum()))
            await Task.Delay(1_000, Token);
        var grown = cluster[0].ResidentBytes() - before;
        await patience.CancelAsync();
        await Task.WhenAll(sending);
        clients.ForEach(client => client.Dispose());
        Assert.True(grown < Growth, $"{sent.Sum() >> 20} MiB sent, {grown >> 20} MiB grown");

        async Task SendAsync(int place)
        {
            var client = new TcpClient();
            lock (clients)
                clients.Add(client);
            await client.ConnectAsync("127.0.0.1", cluster[0].ClientPort, Token);
            var stream = client.GetStream();
            await stream.WriteAsync(
                "POST /v3/kv/put HTTP/1.1\r\nHost: store\r\nContent-Length: 4000000\r\n\r\n"u8.ToArray(),
                Token
            );
            try
            {
                foreach (var piece in body.Chunk(50_000))
                {
                    await stream.WriteAsync(piece, patience.Token);
                    sent[place] += piece.Length;
                }
            }
            catch (OperationCanceledException)
            {
                // The member no longer reads.
            }
        }
    }

    [Fact]
    public async Task A_transaction_that_only_reads_may_not_look_at_everything_again_and_again()
    {
        const int Batch = 128;
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
        var kv = new KV.KVClient(channel);
        for (var i = 0; i < 8_000; i += Batch)
        {
            var puts = new TxnRequest();
            for (var j = i; j < i + Batch; j++)
                puts.Success.Add(new RequestOp { RequestPut = new() { Key = GuardedStore.Text($"key-{j}") } });
            await kv.TxnAsync(puts, cancellationToken: Token);
        }
        var looks = new TxnRequest();
        var everything = new Compare
        {
            Key = GuardedStore.Text("k"),
            RangeEnd = GuardedStore.Text("l"),
            Result = Compare.Types.CompareResult.Greater,
            Target = Compare.Types.CompareTarget.Version,
        };
        looks.Compare.Add(Enumerable.Repeat(everything, Batch - 4));
        Assert.True((await kv.TxnAsync(looks, cancellationToken: Token)).Succeeded);
        looks.Compare.Add(Enumerable.Repeat(everything, 4));
        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.TxnAsync(looks, cancellationToken: Token)
        );
        Assert.Equal(StatusMapping.ToStatus(State.StoreError.TransactionTooLong).Detail, refusal.Status.Detail);
    }

    /// <summary>No quota counts them. A member that lacks the memory for them would never start again.</summary>
    [Fact]
    public async Task Users_and_roles_take_a_bounded_part_of_the_memory()
    {
        const int KeyBytes = 900_000;
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
        var users = new Auth.AuthClient(channel);
        string? refusal = null;
        var roles = 0;
        for (; refusal is null; roles++)
        {
            await users.RoleAddAsync(new() { Name = $"{roles}" }, cancellationToken: Token);
            refusal = await WhyNotPermittedAsync(roles, 'a');
        }
        Assert.Contains("32 MiB", refusal, StringComparison.Ordinal);
        Assert.InRange(roles, 30, 40);
        Assert.Contains("1 MiB", await WhyNotPermittedAsync(1, 'b'), StringComparison.Ordinal);

        await users.RoleDeleteAsync(new() { Role = "0" }, cancellationToken: Token);
        Assert.Null(await WhyNotPermittedAsync(roles - 1, 'a'));

        async Task<string?> WhyNotPermittedAsync(int role, char key)
        {
            var permission = new Protocol.Authpb.Permission { Key = GuardedStore.Text(new string(key, KeyBytes)) };
            try
            {
                await users.RoleGrantPermissionAsync(
                    new() { Name = $"{role}", Perm = permission },
                    cancellationToken: Token
                );
                return null;
            }
            catch (RpcException exception)
            {
                return exception.Status.Detail;
            }
        }
    }

    [Fact]
    public async Task Watchers_of_one_client_take_half_of_the_memory_for_clients_at_most()
    {
        const int KeyBytes = 1 << 20;
        await using var store = await StoreUnderTest.StartAsync(Token, "--memory-budget=256MiB");
        using var channel = GrpcChannel.ForAddress(store.Url);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var watchers = 0;
        for (; ; watchers++)
        {
            var answer = await CreateAsync(KeyBytes);
            if (answer.Canceled)
            {
                Assert.Contains("too many requests", answer.CancelReason, StringComparison.Ordinal);
                break;
            }
        }
        Assert.InRange(watchers, 5, new MemoryBudget(256 << 20).Clients / 2 / KeyBytes);

        await watch.RequestStream.WriteAsync(new() { CancelRequest = new() { WatchId = 0 } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        Assert.False((await CreateAsync(1)).Canceled);

        async Task<WatchResponse> CreateAsync(int keyBytes)
        {
            var key = new byte[keyBytes];
            key[0] = (byte)watchers;
            await watch.RequestStream.WriteAsync(
                new() { CreateRequest = new() { Key = UnsafeByteOperations.UnsafeWrap(key) } },
                Token
            );
            Assert.True(await watch.ResponseStream.MoveNext(Token));
            return watch.ResponseStream.Current;
        }
    }

    /// <summary>As gRPC sends it.</summary>
    static ByteArrayContent MessageOf(byte[] packed)
    {
        var content = new ByteArrayContent([1, 0, 0, (byte)(packed.Length >> 8), (byte)packed.Length, .. packed]);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        content.Headers.Add("grpc-encoding", "gzip");
        return content;
    }

    static byte[] Packed(byte[] plain)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize))
            gzip.Write(plain);
        return packed.ToArray();
    }

    static async Task<long> AllocatedAsync(HttpClient http, StoreUnderTest store)
    {
        const string Name = "\ndotnet_gc_heap_total_allocated_bytes_total ";
        var page = await http.GetStringAsync(store.Url + "/metrics", Token);
        var start = page.IndexOf(Name, StringComparison.Ordinal) + Name.Length;
        return (long)double.Parse(page.AsSpan(start, page.IndexOf('\n', start) - start), CultureInfo.InvariantCulture);
    }
}
