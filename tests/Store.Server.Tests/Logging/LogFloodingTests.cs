using System.Diagnostics;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Store.Node.Peers;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Verifies that untrusted clients cannot flood a member's log.</summary>
[Tier2]
public sealed class LogFloodingTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void The_log_rate_limiter_allows_a_burst_and_then_reports_the_number_of_suppressed_lines()
    {
        var time = new FakeTimeProvider();
        var rate = TokenBucket.ForLogLines(time);
        for (var n = 0; n < TokenBucket.LogBurst; n++)
            Assert.Equal((true, 0), (rate.TryAcquire(out var none), none));
        for (var n = 0; n < 940; n++)
            Assert.False(rate.TryAcquire());
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((true, 940), (rate.TryAcquire(out var suppressed), suppressed));
        Assert.False(rate.TryAcquire());
    }

    [Fact]
    public async Task Log_messages_for_incomplete_handshakes_are_rate_limited()
    {
        await using var store = await MemberProcess.StartSingleAsync("--auto-tls");
        for (var n = 0; n < TokenBucket.LogBurst + 300; n++)
        {
            using var client = new TcpClient();
            await client.ConnectAsync("127.0.0.1", store.ClientPort, Token);
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\n\r\n"), Token);
            // Wait until the member closes the connection. Otherwise, the handshake could be logged after the lines are
            // counted.
            while (await ReadAsync(client.GetStream()) > 0)
                continue;
        }

        await Wait.UntilAsync(() => CountIncompleteHandshakes(store) >= TokenBucket.LogBurst);
        // The rate limiter allows one additional line for each second that the test runs.
        Assert.InRange(CountIncompleteHandshakes(store), TokenBucket.LogBurst, TokenBucket.LogBurst + 200);

        static int CountIncompleteHandshakes(MemberProcess store) =>
            store.Log().Split('\n').Count(line => line.Contains("/HandshakeIncomplete\"", StringComparison.Ordinal));

        static async Task<int> ReadAsync(NetworkStream stream)
        {
            try
            {
                return await stream.ReadAsync(new byte[100], Token);
            }
            catch (IOException)
            {
                return 0;
            }
        }
    }

    [Fact]
    public async Task Log_messages_for_rejected_peers_are_rate_limited()
    {
        using var log = new MemoryStream();
        var logger = new EtcdLoggerProvider([new StreamOutput(log)], new(), TimeProvider.System).CreateLogger("Store");
        await using var cluster = await NodeCluster.StartAsync(1, logger: logger);
        var start = Stopwatch.GetTimestamp();
        for (var id = 1UL; id <= 3 * TokenBucket.LogBurst; id++)
        {
            var unknownPeer = new PeerDialer(id, new(id), [], new(null, from: null, NullLogger.Instance));
            var (_, response) = await unknownPeer.DialAsync(cluster.Url(0), new(id), PeerChannel.Messages, Token);
            Assert.Equal(HandshakeResult.ClusterIdMismatch, response.Result);
        }

        await cluster.StopAsync(0);
        var maxLines = TokenBucket.LogBurst + (int)Stopwatch.GetElapsedTime(start).TotalSeconds + 1;
        var rejections = Encoding.UTF8.GetString(log.ToArray()).Split("rejected a connection").Length - 1;
        Assert.InRange(rejections, TokenBucket.LogBurst, maxLines);
    }

    /// <summary>The reason is sent in the WebSocket close frame, which limits it to 123 bytes.</summary>
    [Fact]
    public async Task A_malformed_WebSocket_message_returns_an_error_and_is_not_logged()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new($"ws://127.0.0.1:{store.ClientPort}/v3/watch"), Token);
        var text = Encoding.UTF8.GetBytes($"\"{new string('é', 90)}\"");
        await socket.SendAsync(text, WebSocketMessageType.Text, endOfMessage: true, Token);
        var buffer = new byte[1_000];
        await socket.ReceiveAsync(buffer, Token);
        Assert.InRange(Encoding.UTF8.GetByteCount(socket.CloseStatusDescription ?? ""), 122, 123);
        Assert.Equal(0, await store.StopAsync());
        Assert.DoesNotContain("   at ", store.Log(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_stream_message_returns_an_error_and_is_not_logged()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        foreach (
            var path in (string[])
                [
                    "etcdserverpb.Watch/Watch",
                    "etcdserverpb.Lease/LeaseKeepAlive",
                    "etcdserverpb.Maintenance/Snapshot",
                    "v3electionpb.Election/Observe",
                ]
        )
        {
            var raw = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);
            var parts = path.Split('/');
            using var call = channel
                .CreateCallInvoker()
                .AsyncDuplexStreamingCall(
                    new Method<byte[], byte[]>(MethodType.DuplexStreaming, parts[0], parts[1], raw, raw),
                    null,
                    default
                );
            await call.RequestStream.WriteAsync([0x0a, 0xff, 0xff, 0xff], Token);
            var rejected = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
            Assert.Equal((path, StatusCode.Internal), (path, rejected.StatusCode));
            Assert.StartsWith(
                "grpc: failed to unmarshal the received message: ",
                rejected.Status.Detail,
                StringComparison.Ordinal
            );
        }

        Assert.Equal(0, await store.StopAsync());
        Assert.DoesNotContain("   at ", store.Log(), StringComparison.Ordinal);
        Assert.DoesNotContain("Grpc.AspNetCore", store.Log(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcdserverpb.Watch/Watch")]
    [InlineData("etcdserverpb.Lease/LeaseKeepAlive")]
    public async Task A_stream_frame_with_an_unknown_flag_returns_an_error_and_is_not_logged(string path)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var client = new HttpClient();
        var flagSeven = new ByteArrayContent([7, 0, 0, 0, 0]) { Headers = { ContentType = new("application/grpc") } };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.ClientUrl}/{path}")
        {
            Version = new(2, 0),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = flagSeven,
        };
        using var response = await client.SendAsync(request, Token);
        await response.Content.ReadAsByteArrayAsync(Token);
        var headers = response
            .TrailingHeaders.Concat(response.Headers)
            .ToDictionary(header => header.Key, header => string.Join(',', header.Value), StringComparer.Ordinal);
        Assert.Equal("13", headers["grpc-status"]);
        Assert.DoesNotContain("failed unexpectedly", store.Log(), StringComparison.Ordinal);
    }
}
