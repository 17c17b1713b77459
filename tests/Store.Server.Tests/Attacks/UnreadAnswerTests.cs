using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using LocalCluster;
using Store.Net.Listeners;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Clients that ask for much and take nothing of it.</summary>
[Trait("Length", "Long")]
public sealed class UnreadAnswerTests
{
    const int ValueBytes = 1_000_000;

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Each answer would lie there for ever.</summary>
    [Fact]
    public async Task Whoever_gives_answers_no_room_over_HTTP2_loses_the_connection_to_the_metrics_port()
    {
        var port = Ports.Take();
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            $"--listen-metrics-urls=http://127.0.0.1:{port}"
        );
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        const byte Headers = 1,
            Settings = 4,
            EndOfBoth = 5;
        // The path and the authority as text, and what else a GET has by its number (RFC 7541, appendix A).
        byte[] get = [0x82, 0x86, 0x04, 8, .. "/version"u8, 0x01, 5, .. "store"u8];
        byte[] requests =
        [
            .. ProtocolPreface.Http2,
            // The fourth setting is the window of each stream.
            .. Frame(Settings, 0, 0, [0, 4, 0, 0, 0, 0]),
            .. Enumerable.Range(0, 50).SelectMany(n => Frame(Headers, EndOfBoth, (byte)(2 * n + 1), get)),
        ];
        await client.GetStream().WriteAsync(requests, Token);
        await SilentConnectionTests.ClosedAsync(client).WaitAsync(Patience, Token);

        static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
            [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];
    }

    [Fact]
    public async Task Whoever_asks_for_pages_and_never_reads_them_loses_the_connection()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--client-io-timeout=1s");
        using var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(IPAddress.Loopback, store.ClientPort, Token);
        const string Request = "GET /console/preact.js HTTP/1.1\r\nHost: store\r\n\r\n";
        var requests = string.Concat(Enumerable.Repeat(Request, 2_000));
        await client.GetStream().WriteAsync(GuardedStore.Text(requests).Memory, Token);
        await GivenUpAsync(store);
    }

    [Theory]
    [InlineData("Leader")]
    [InlineData("Observe")]
    public async Task What_a_leader_proclaims_does_not_lie_there_for_ever(string method)
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--client-io-timeout=1s");
        using var channel = GrpcChannel.ForAddress(store.Url);
        await PutAsync(channel, "e/1");
        using var http = TlsClientTests.Http(null);
        // The name "e".
        using var content = new ByteArrayContent([0, 0, 0, 0, 3, 0x0a, 1, (byte)'e']);
        content.Headers.ContentType = new("application/grpc");
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.Url}/v3electionpb.Election/{method}")
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var unread = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        await GivenUpAsync(store);
    }

    [Fact]
    public async Task Snapshots_that_nobody_reads_make_room_for_one_that_somebody_does()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, "--client-io-timeout=1s");
        using var channel = GrpcChannel.ForAddress(store.Url, new() { MaxReceiveMessageSize = null });
        await PutAsync(channel, "a");
        var maintenance = new Maintenance.MaintenanceClient(channel);
        List<AsyncServerStreamingCall<SnapshotResponse>> unread = [];
        for (var i = 0; i < 8; i++)
            unread.Add(maintenance.Snapshot(new(), cancellationToken: Token));
        using var read = maintenance.Snapshot(new(), deadline: DateTime.UtcNow + Patience, cancellationToken: Token);
        var bytes = 0L;
        await foreach (var piece in read.ResponseStream.ReadAllAsync(Token))
            bytes += piece.Blob.Length;
        Assert.InRange(bytes, ValueBytes, long.MaxValue);
        await GivenUpAsync(store);
        unread.ForEach(call => call.Dispose());
    }

    /// <summary>Each stream would hold it three times.</summary>
    [Fact]
    public async Task A_large_event_that_many_streams_do_not_take_lies_there_for_a_few_of_them()
    {
        const int Streams = 150;
        const int Growth = 150 << 20;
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
                .RequestStream.WriteAsync(new() { CreateRequest = new() { Key = GuardedStore.Text("a") } }, Token);
            Assert.True(await unread[^1].ResponseStream.MoveNext(Token));
        }
        var before = cluster[0].ResidentBytes();
        await PutAsync(channel, "a");
        while (cluster[0].ResidentBytes() < before + ValueBytes)
            await Task.Delay(100, Token);
        // Until nothing more comes to lie there.
        for (var (last, now) = (0L, before); now > last + (1 << 20); (last, now) = (now, cluster[0].ResidentBytes()))
            await Task.Delay(1_000, Token);
        var grown = cluster[0].ResidentBytes() - before;
        Assert.True(grown < Growth, $"{grown >> 20} MiB grown");
        unread.ForEach(call => call.Dispose());
    }

    /// <summary>Over a real connection: Kestrel takes an empty write for the end of the stream.</summary>
    [Fact]
    public async Task Whoever_reads_gets_large_events_behind_middling_ones()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
        int[] sizes = [40 << 10, 100 << 10, 1, 32 << 10, 70 << 10, 1 << 20, 5];
        foreach (var size in sizes)
            await PutAsync(channel, "a", size);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var create = new WatchCreateRequest
        {
            Key = GuardedStore.Text("a"),
            StartRevision = 2,
            PrevKv = true,
        };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, Token);
        List<int> seen = [];
        while (seen.Count < sizes.Length && await watch.ResponseStream.MoveNext(Token))
            seen.AddRange(watch.ResponseStream.Current.Events.Select(change => change.Kv.Value.Length));
        Assert.Equal(sizes, seen);
    }

    static async Task PutAsync(GrpcChannel channel, string key, int size = ValueBytes) =>
        await new KV.KVClient(channel).PutAsync(
            new() { Key = GuardedStore.Text(key), Value = ByteString.CopyFrom(new byte[size]) },
            cancellationToken: Token
        );

    /// <summary>When the store has no longer waited for somebody.</summary>
    static async Task GivenUpAsync(StoreUnderTest store)
    {
        using var http = new HttpClient();
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Token);
        patience.CancelAfter(Patience);
        while (
            (await http.GetStringAsync(store.Url + "/metrics", patience.Token)).Contains(
                "\nstorecluster_answers_given_up_total 0\n",
                StringComparison.Ordinal
            )
        )
            await Task.Delay(100, patience.Token);
    }
}
