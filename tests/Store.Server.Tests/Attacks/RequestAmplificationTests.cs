using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Wire;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests small or unfinished requests that could consume a large share of the member's resources.</summary>
[Tier2]
public sealed class RequestAmplificationTests
{
    const int Requests = 10;
    const int Parts = 1_000_000;

    /// <summary>The least that a deserialized part takes: an empty object and the reference to it.</summary>
    const long ObjectBytes = 32;

    const string TooManyOperationsError = "etcdserver: too many operations in txn request";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_2_KB_request_that_decompresses_to_a_million_comparisons_is_not_deserialized()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var http = TlsClientTests.Http(null);
        var compressed = Compress([.. Enumerable.Repeat<byte[]>([0x0a, 0], Parts).SelectMany(bytes => bytes)]);
        Assert.InRange(compressed.Length, 1, 4_000);
        var before = await GetAllocatedBytesAsync(http, store);
        for (var i = 0; i < Requests; i++)
        {
            using var content = CreateGrpcContent(compressed);
            using var response = await http.PostAsync(store.ClientUrl + "/etcdserverpb.KV/Txn", content, Token);
            Assert.Equal(TooManyOperationsError, Assert.Single(response.Headers.GetValues("grpc-message")));
        }
        Assert.InRange(await GetAllocatedBytesAsync(http, store) - before, 0, Requests * Parts * ObjectBytes);
    }

    /// <summary>
    /// While the cluster has no leader, requests do not occupy flow control slots. Each waiting request still keeps its
    /// message in memory.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task Highly_compressed_requests_use_bounded_memory_while_they_wait_for_a_leader()
    {
        const int Requests = 400;
        const int KeyBytes = 1_400_000;
        const string NoLeaderMetric = "\netcd_server_has_leader 0\n";
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 2, Token);
        cluster[1].Kill();
        using var http = TlsClientTests.Http(null);
        await Wait.UntilAsync(async () =>
            (await http.GetStringAsync(cluster[0].ClientUrl + "/metrics", Token)).Contains(
                NoLeaderMetric,
                StringComparison.Ordinal
            )
        );
        var before = cluster[0].ResidentBytes();

        var compressed = Compress(new RangeRequest { Key = ByteString.CopyFrom(new byte[KeyBytes]) }.ToByteArray());
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var calls = Enumerable.Range(0, Requests).Select(_ => SendAsync()).ToList();
        await Task.WhenAny(calls);
        Assert.InRange(cluster[0].ResidentBytes() - before, 0, (long)Requests * KeyBytes * 2 / 3);
        await cancellation.CancelAsync();
        await Task.WhenAll(calls)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        async Task SendAsync()
        {
            using var content = CreateGrpcContent(compressed);
            using var _ = await http.PostAsync(
                cluster[0].ClientUrl + "/etcdserverpb.KV/Range",
                content,
                cancellation.Token
            );
        }
    }

    /// <summary>These messages are parsed before the client is authenticated.</summary>
    [Theory]
    [InlineData("etcdserverpb.Watch/Watch")]
    [InlineData("etcdserverpb.Watch/watch")]
    [InlineData("etcdserverpb.Lease/LeaseKeepAlive")]
    [InlineData("etcdserverpb.Maintenance/Snapshot")]
    [InlineData("storecluster.history.HistoryService/Bounds")]
    [InlineData("grpc.health.v1.Health/Check")]
    [InlineData("grpc.reflection.v1.ServerReflection/ServerReflectionInfo")]
    public async Task A_2_KB_request_that_decompresses_to_a_million_unknown_fields_allocates_little_memory(
        string method
    )
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var http = TlsClientTests.Http(null);
        // The message is a valid watch request for "a", followed by empty groups with a field number that no message
        // uses.
        byte[] watcher = [0x0a, 3, 0x0a, 1, (byte)'a'];
        var compressed = Compress([
            .. watcher,
            .. Enumerable.Repeat<byte[]>([0x7b, 0x7c], Parts).SelectMany(bytes => bytes),
        ]);
        var before = await GetAllocatedBytesAsync(http, store);
        for (var i = 0; i < Requests; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.ClientUrl}/{method}")
            {
                Content = CreateGrpcContent(compressed),
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        }
        Assert.InRange(await GetAllocatedBytesAsync(http, store) - before, 0, Requests * Parts * ObjectBytes);
    }

    [Fact]
    public async Task A_JSON_request_with_a_million_comparisons_is_not_deserialized()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var http = new HttpClient();
        var text = $$"""{"compare":[{{string.Join(',', Enumerable.Repeat("{}", Parts))}}]}""";
        var before = await GetAllocatedBytesAsync(http, store);
        for (var i = 0; i < Requests; i++)
        {
            using var response = await http.PostAsync(store.ClientUrl + "/v3/kv/txn", new StringContent(text), Token);
            Assert.Contains(
                TooManyOperationsError,
                await response.Content.ReadAsStringAsync(Token),
                StringComparison.Ordinal
            );
        }
        // The bound allows for buffering and indexing the text, but not for deserializing it as well.
        const long BytesPerCharacter = 35;
        var allocated = await GetAllocatedBytesAsync(http, store) - before;
        Assert.InRange(allocated, 0, Requests * text.Length * BytesPerCharacter);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Many_unfinished_JSON_requests_use_bounded_memory()
    {
        const int Connections = 100;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var before = cluster[0].ResidentBytes();
        var clients = new List<TcpClient>();
        var sent = new long[Connections];
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var body = Encoding.ASCII.GetBytes("{\"value\":\"" + new string('a', 3_900_000));
        var sending = Enumerable.Range(0, Connections).Select(SendAsync).ToArray();
        // Wait until everything is sent or the transfer stalls.
        for (var (last, now) = (-1L, 0L); now != last; (last, now) = (now, sent.Sum()))
            await Task.Delay(1_000, Token);
        var growth = cluster[0].ResidentBytes() - before;
        await cancellation.CancelAsync();
        await Task.WhenAll(sending);
        clients.ForEach(client => client.Dispose());
        // The member must not hold all bodies. It may hold one client's share of the memory budget, a buffer for each
        // connection, and objects that have not been garbage collected yet.
        var offered = (long)Connections * body.Length;
        Assert.True(
            growth < offered * 5 / 6,
            $"memory grew by {growth >> 20} MiB after {sent.Sum() >> 20} MiB were sent"
        );

        async Task SendAsync(int index)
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
                    await stream.WriteAsync(piece, cancellation.Token);
                    sent[index] += piece.Length;
                }
            }
            catch (OperationCanceledException)
            {
                // The member has stopped reading.
            }
        }
    }

    [Fact]
    public async Task A_read_only_transaction_that_scans_too_many_keys_is_rejected()
    {
        const int Batch = 128;
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var kv = new KV.KVClient(channel);
        for (var i = 0; i < 8_000; i += Batch)
        {
            var puts = new TxnRequest();
            for (var j = i; j < i + Batch; j++)
                puts.Success.Add(new RequestOp { RequestPut = new() { Key = AuthEnabledStore.Text($"key-{j}") } });
            await kv.TxnAsync(puts, cancellationToken: Token);
        }
        var scans = new TxnRequest();
        var everything = new Compare
        {
            Key = AuthEnabledStore.Text("k"),
            RangeEnd = AuthEnabledStore.Text("l"),
            Result = Compare.Types.CompareResult.Greater,
            Target = Compare.Types.CompareTarget.Version,
        };
        scans.Compare.Add(Enumerable.Repeat(everything, Batch - 4));
        Assert.True((await kv.TxnAsync(scans, cancellationToken: Token)).Succeeded);
        scans.Compare.Add(Enumerable.Repeat(everything, 4));
        var rejection = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.TxnAsync(scans, cancellationToken: Token)
        );
        Assert.Equal(StatusMapping.ToStatus(State.StoreError.TransactionTooLong).Detail, rejection.Status.Detail);
    }

    /// <summary>
    /// Users and roles do not count toward the storage quota. If they grew too large to fit in memory, the member could
    /// never start again.
    /// </summary>
    [Fact]
    public async Task The_total_size_of_users_and_roles_is_limited()
    {
        const int KeyBytes = 900_000;
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var users = new Auth.AuthClient(channel);
        string? rejection = null;
        var roles = 0;
        for (; rejection is null; roles++)
        {
            await users.RoleAddAsync(new() { Name = $"{roles}" }, cancellationToken: Token);
            rejection = await TryGrantPermissionAsync(roles, 'a');
        }
        Assert.Contains("32 MiB", rejection, StringComparison.Ordinal);
        Assert.InRange(roles, 30, 40);
        Assert.Contains("1 MiB", await TryGrantPermissionAsync(1, 'b'), StringComparison.Ordinal);

        await users.RoleDeleteAsync(new() { Role = "0" }, cancellationToken: Token);
        Assert.Null(await TryGrantPermissionAsync(roles - 1, 'a'));

        async Task<string?> TryGrantPermissionAsync(int role, char key)
        {
            var permission = new Protocol.Authpb.Permission { Key = AuthEnabledStore.Text(new string(key, KeyBytes)) };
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
    [Soak(Shard.Members)]
    public async Task The_watchers_of_one_client_use_the_spare_memory_and_no_more()
    {
        const int KeyBytes = 1 << 20;
        await using var store = await MemberProcess.StartSingleAsync("--memory-budget=256MiB");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var watchers = 0;
        for (; ; watchers++)
        {
            var response = await CreateAsync(KeyBytes);
            if (response.Canceled)
            {
                Assert.Contains("too many requests", response.CancelReason, StringComparison.Ordinal);
                break;
            }
        }
        var shared = new MemoryBudget(256 << 20).Shared;
        Assert.InRange(watchers, shared.Divide(default).Watchers / 2 / KeyBytes, shared.Total / KeyBytes);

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

    /// <summary>Wraps a gzip-compressed message in a gRPC frame.</summary>
    static ByteArrayContent CreateGrpcContent(byte[] compressed)
    {
        var content = new ByteArrayContent([
            1,
            0,
            0,
            (byte)(compressed.Length >> 8),
            (byte)compressed.Length,
            .. compressed,
        ]);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        content.Headers.Add("grpc-encoding", "gzip");
        return content;
    }

    static byte[] Compress(byte[] plain)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.SmallestSize))
            gzip.Write(plain);
        return compressed.ToArray();
    }

    static async Task<long> GetAllocatedBytesAsync(HttpClient http, MemberProcess store)
    {
        const string Name = "\ndotnet_gc_heap_total_allocated_bytes_total ";
        var page = await http.GetStringAsync(store.ClientUrl + "/metrics", Token);
        var start = page.IndexOf(Name, StringComparison.Ordinal) + Name.Length;
        return (long)double.Parse(page.AsSpan(start, page.IndexOf('\n', start) - start), CultureInfo.InvariantCulture);
    }
}
