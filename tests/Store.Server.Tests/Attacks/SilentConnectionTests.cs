using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using Store.Net.Connections;
using Store.Net.Listeners;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests clients that open connections and send nothing (CVE-2026-73500).</summary>
[Tier2]
public sealed class SilentConnectionTests : IDisposable
{
    /// <summary>The smallest memory budget that a member accepts.</summary>
    static readonly MemoryBudget Memory = new(MemoryBudget.MinBytes);
    static readonly string Budget = $"--memory-budget={Memory.Bytes}";

    readonly TestCA ca = new("test-ca");
    readonly CertificateDirectory files = new();
    readonly List<TcpClient> open = [];

    public SilentConnectionTests() => files.Write("server", ca.Sign("server"));

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_flood_of_silent_connections_does_not_block_other_clients(bool secured)
    {
        await using var store = await MemberProcess.StartSingleAsync([Budget, .. secured ? files.Flags("server") : []]);
        for (var i = 0; i < Memory.Shared.Connections.Usual / 4 / ConnectionLimit.PendingBytes + 100; i++)
            open.Add(await ConnectAsync(store.ClientPort));
        using var http = TlsClientTests.Http(null);
        Assert.Contains(
            "true",
            await http.GetStringAsync(store.ClientUrl + "/health", Token),
            StringComparison.Ordinal
        );
        // Connections are evicted long before their timeout, oldest first.
        Assert.Equal(0, await ReadOrCloseAsync(open[0]).WaitAsync(TimeSpan.FromSeconds(5), Token));
        Assert.DoesNotContain(
            "storecluster_connections_evicted_total 0",
            await http.GetStringAsync(store.ClientUrl + "/metrics", Token),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Connections_that_go_idle_after_one_request_are_evicted_but_watch_connections_are_kept()
    {
        await using var store = await MemberProcess.StartSingleAsync(Budget);
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = AuthEnabledStore.Text("a") } },
            Token
        );
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        await OpenUntilOneIsClosedAsync(store.ClientPort, "GET /version HTTP/1.1\r\nHost: store\r\n\r\n");
        await new KV.KVClient(channel).PutAsync(new() { Key = AuthEnabledStore.Text("a") }, cancellationToken: Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
    }

    /// <summary>
    /// As in etcd, a watch stream stays open after a watch is denied. Connections to the peer port need no
    /// authentication either, because that port serves health checks.
    /// </summary>
    [Theory]
    [Soak(Shard.Members)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unauthorized_connections_and_idle_connections_to_the_peer_port_are_also_evicted(bool asMember)
    {
        var peers = $"http://127.0.0.1:{Ports.Allocate()}";
        await using var store = await AuthEnabledStore.StartAsync(
            Budget,
            "--listen-peer-urls=" + peers,
            "--initial-advertise-peer-urls=" + peers
        );
        var (port, request) = asMember
            ? (new Uri(peers).Port, "GET /health HTTP/1.1\r\nHost: store\r\n\r\n")
            : (store.Process.ClientPort, Chunked("/v3/watch", """{"create_request":{"key":"YQ=="}}"""));
        await OpenUntilOneIsClosedAsync(port, request);

        static string Chunked(string path, string body) =>
            $"POST {path} HTTP/1.1\r\nHost: store\r\nTransfer-Encoding: chunked\r\n\r\n{body.Length:x}\r\n{body}\r\n";
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_connection_that_sends_no_request_after_the_TLS_handshake_is_closed()
    {
        await using var store = await MemberProcess.StartSingleAsync(files.Flags("server"));
        using var client = await ConnectAsync(store.ClientPort);
        await using var tls = new SslStream(client.GetStream(), false, (_, certificate, _, _) =>
            certificate is not null
        );
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1" }, Token);
        Assert.Equal(
            0,
            await tls.ReadAsync(new byte[1], Token).AsTask().WaitAsync(2 * SharedPort.ProtocolDetectionTimeout, Token)
        );
    }

    /// <summary>
    /// Opens connections until the member closes one. Every new connection is served, because the member evicts idle
    /// ones to make room.
    /// </summary>
    async Task OpenUntilOneIsClosedAsync(int port, string request)
    {
        var closed = new TaskCompletionSource();
        while (!closed.Task.IsCompleted)
        {
            Assert.InRange(open.Count, 0, Memory.Shared.Divide(default).Connections / ConnectionLimit.PlaintextBytes);
            var client = await ConnectAsync(port);
            open.Add(client);
            await SendRequestAsync(client, request);
            _ = WaitForCloseAsync(client).ContinueWith(_ => closed.TrySetResult(), TaskScheduler.Default);
        }
    }

    static async Task<TcpClient> ConnectAsync(int port)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        return client;
    }

    static async Task SendRequestAsync(TcpClient client, string request)
    {
        await client.GetStream().WriteAsync(AuthEnabledStore.Text(request).Memory, Token);
        Assert.NotEqual(0, await client.GetStream().ReadAsync(new byte[4096], Token));
    }

    /// <summary>Reads one byte. Returns zero if the connection is closed or reset.</summary>
    static async Task<int> ReadOrCloseAsync(TcpClient client)
    {
        try
        {
            return await client.GetStream().ReadAsync(new byte[1], Token);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Discards incoming data until the connection is closed or reset.</summary>
    internal static async Task WaitForCloseAsync(TcpClient client)
    {
        try
        {
            await client.GetStream().CopyToAsync(Stream.Null, Token);
        }
        catch (IOException)
        {
            // The connection was reset.
        }
    }

    public void Dispose()
    {
        foreach (var client in open)
            client.Dispose();
        files.Dispose();
        ca.Dispose();
    }
}
