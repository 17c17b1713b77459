using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Net.Listeners;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests clients that request large responses and never read them.</summary>
[Tier2]
public sealed class UnreadResponseTests
{
    const int ValueBytes = 1_000_000;

    static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>If the connection stayed open, each unread response would remain in memory indefinitely.</summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task The_metrics_port_closes_an_HTTP2_connection_that_has_a_zero_flow_control_window()
    {
        var port = Ports.Allocate();
        await using var store = await MemberProcess.StartSingleAsync($"--listen-metrics-urls=http://127.0.0.1:{port}");
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        const byte Headers = 1,
            Settings = 4,
            EndStreamAndHeaders = 5;
        // The path and the `:authority` are literals. The other headers of the GET request are static table indexes
        // (RFC 7541, appendix A).
        byte[] get = [0x82, 0x86, 0x04, 8, .. "/version"u8, 0x01, 5, .. "store"u8];
        byte[] requests =
        [
            .. ProtocolPreface.Http2,
            // Setting 4 is the initial window size of each stream.
            .. Frame(Settings, 0, 0, [0, 4, 0, 0, 0, 0]),
            .. Enumerable.Range(0, 50).SelectMany(n => Frame(Headers, EndStreamAndHeaders, (byte)(2 * n + 1), get)),
        ];
        await client.GetStream().WriteAsync(requests, Token);
        await SilentConnectionTests.WaitForCloseAsync(client).WaitAsync(TestTimeout, Token);

        static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
            [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];
    }

    [Fact]
    public async Task A_client_that_requests_pages_and_never_reads_them_is_disconnected()
    {
        await using var store = await MemberProcess.StartSingleAsync("--client-io-timeout=1s");
        using var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(IPAddress.Loopback, store.ClientPort, Token);
        const string Request = "GET /console/libraries.js HTTP/1.1\r\nHost: store\r\n\r\n";
        var requests = string.Concat(Enumerable.Repeat(Request, 2_000));
        await client.GetStream().WriteAsync(AuthEnabledStore.Text(requests).Memory, Token);
        await WaitForAbortedResponseAsync(store);
    }

    /// <summary>Encoding them anyway would occupy the thread pool, and stall all other clients for seconds.</summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task The_unread_responses_of_a_closed_connection_are_not_encoded_to_their_end()
    {
        const int Requests = 100;
        await using var store = await MemberProcess.StartSingleAsync();
        var started = store.Cpu();
        for (var key = 0; key < 60; key++)
            await PutAsync(store.Channel, $"{key}");
        var storing = store.Cpu() - started;
        using var http = TlsClientTests.Http(null);
        var responses = Enumerable.Range(0, Requests).Select(_ => RequestAllKeysAsync(http, store)).ToList();
        await Task.WhenAny(responses);
        await Wait.UntilAsync(async () => await store.CountCallsAsync("started", "Range") == Requests);

        var before = store.Cpu();
        http.Dispose();
        // A response can still arrive while the others are canceled, and would keep the connection open.
        await Wait.UntilAsync(() => responses.All(each => each.IsCompleted));
        foreach (var response in responses.Where(each => each.IsCompletedSuccessfully))
            (await response).Dispose();
        await Wait.UntilAsync(async () => await store.CountCallsAsync("handled", "Range") == Requests);
        // Storing processed each value once. Encoding the responses would process it once per request.
        Assert.InRange(store.Cpu() - before, TimeSpan.Zero, 3 * storing);
        Assert.Equal(0, await store.CountCallsAsync("handled", "Range", "OK"));
    }

    [Theory]
    [Soak(Shard.Members)]
    [InlineData("Leader")]
    [InlineData("Observe")]
    public async Task Unread_Leader_and_Observe_responses_are_aborted(string method)
    {
        await using var store = await MemberProcess.StartSingleAsync("--client-io-timeout=1s");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        await PutAsync(channel, "e/1");
        using var http = TlsClientTests.Http(null);
        // The request encodes the election name "e".
        using var content = new ByteArrayContent([0, 0, 0, 0, 3, 0x0a, 1, (byte)'e']);
        content.Headers.ContentType = new("application/grpc");
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.ClientUrl}/v3electionpb.Election/{method}")
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var unread = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        await WaitForAbortedResponseAsync(store);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Unread_snapshots_are_aborted_so_that_another_snapshot_can_proceed()
    {
        await using var store = await MemberProcess.StartSingleAsync("--client-io-timeout=1s");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl, new() { MaxReceiveMessageSize = null });
        await PutAsync(channel, "a");
        var maintenance = new Maintenance.MaintenanceClient(channel);
        List<AsyncServerStreamingCall<SnapshotResponse>> unread = [];
        for (var i = 0; i < 8; i++)
            unread.Add(maintenance.Snapshot(new(), cancellationToken: Token));
        using var read = maintenance.Snapshot(new(), deadline: DateTime.UtcNow + TestTimeout, cancellationToken: Token);
        var bytes = 0L;
        await foreach (var piece in read.ResponseStream.ReadAllAsync(Token))
            bytes += piece.Blob.Length;
        Assert.InRange(bytes, ValueBytes, long.MaxValue);
        await WaitForAbortedResponseAsync(store);
        unread.ForEach(call => call.Dispose());
    }

    /// <summary>Without a limit, each stream would hold three copies of the event.</summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task A_large_event_is_buffered_for_only_a_few_of_the_streams_that_do_not_read_it()
    {
        const int Streams = 150;
        const int UnlimitedBytes = Streams * 3 * ValueBytes;
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            Token,
            null,
            "--memory-budget=256MiB"
        );
        using var channel = cluster[0].NewChannel();
        List<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> unread = [];
        for (var i = 0; i < Streams; i++)
        {
            unread.Add(new Watch.WatchClient(channel).Watch(cancellationToken: Token));
            await unread[^1]
                .RequestStream.WriteAsync(new() { CreateRequest = new() { Key = AuthEnabledStore.Text("a") } }, Token);
            Assert.True(await unread[^1].ResponseStream.MoveNext(Token));
        }
        var before = cluster[0].ResidentBytes();
        await PutAsync(channel, "a");
        await Wait.UntilAsync(() => cluster[0].ResidentBytes() >= before + ValueBytes);
        // Wait until memory usage stops growing.
        for (var (last, now) = (0L, before); now > last + (1 << 20); (last, now) = (now, cluster[0].ResidentBytes()))
            await Task.Delay(1_000, Token);
        var growth = cluster[0].ResidentBytes() - before;
        Assert.True(growth < UnlimitedBytes / 2, $"memory grew by {growth >> 20} MiB");
        unread.ForEach(call => call.Dispose());
    }

    /// <summary>Uses a real connection, because Kestrel treats an empty write as the end of the stream.</summary>
    [Fact]
    public async Task A_watcher_receives_large_events_that_follow_medium_sized_events()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        int[] sizes = [40 << 10, 100 << 10, 1, 32 << 10, 70 << 10, 1 << 20, 5];
        foreach (var size in sizes)
            await PutAsync(channel, "a", size);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var create = new WatchCreateRequest
        {
            Key = AuthEnabledStore.Text("a"),
            StartRevision = 2,
            PrevKv = true,
        };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, Token);
        List<int> seen = [];
        while (seen.Count < sizes.Length && await watch.ResponseStream.MoveNext(Token))
            seen.AddRange(watch.ResponseStream.Current.Events.Select(change => change.Kv.Value.Length));
        Assert.Equal(sizes, seen);
    }

    static async Task<HttpResponseMessage> RequestAllKeysAsync(HttpClient http, MemberProcess store)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.ClientUrl}/etcdserverpb.KV/Range")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([0, 0, 0, 0, 6, 0x0a, 1, 0, 0x12, 1, 0]),
        };
        request.Content.Headers.ContentType = new("application/grpc");
        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
    }

    static async Task PutAsync(GrpcChannel channel, string key, int size = ValueBytes) =>
        await new KV.KVClient(channel).PutAsync(
            new() { Key = AuthEnabledStore.Text(key), Value = ByteString.CopyFrom(new byte[size]) },
            cancellationToken: Token
        );

    /// <summary>Waits until the member has aborted a response that a client did not read.</summary>
    static Task WaitForAbortedResponseAsync(MemberProcess store) =>
        Wait.UntilAsync(async () => await store.MetricAsync("storecluster_responses_aborted_total") > 0, TestTimeout);
}
