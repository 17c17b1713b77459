using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Net.Client;
using LocalCluster;
using Store.Net.Connections;
using Store.Net.Listeners;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Opens connections and says nothing (CVE-2026-73500).</summary>
[Trait("Length", "Long")]
public sealed class SilentConnectionTests : IDisposable
{
    /// <summary>The smallest budget that a member accepts.</summary>
    static readonly MemoryBudget Memory = new(MemoryBudget.LeastBytes);
    static readonly string Budget = $"--memory-budget={Memory.Bytes}";

    readonly TestAuthority authority = new("authority");
    readonly CertificateFolder files = new();
    readonly List<TcpClient> open = [];

    public SilentConnectionTests() => files.Write("server", authority.Sign("server"));

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Whoever_opens_connections_without_end_and_says_nothing_keeps_no_client_out(bool secured)
    {
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            [Budget, .. secured ? files.Flags("server") : []]
        );
        for (var i = 0; i < Memory.Connections / 4 / ConnectionLimit.PendingBytes + 100; i++)
            open.Add(await ConnectAsync(store.ClientPort));
        using var http = TlsClientTests.Http(null);
        Assert.Contains("true", await http.GetStringAsync(store.Url + "/health", Token), StringComparison.Ordinal);
        // Closed long before their time is up, the oldest first.
        Assert.Equal(0, await EndAsync(open[0]).WaitAsync(TimeSpan.FromSeconds(5), Token));
        Assert.DoesNotContain(
            "storecluster_connections_evicted_total 0",
            await http.GetStringAsync(store.Url + "/metrics", Token),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Whoever_asks_once_on_each_and_is_silent_then_keeps_no_thousands_open_but_watchers_do()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, Budget);
        using var channel = GrpcChannel.ForAddress(store.Url);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = GuardedStore.Text("a") } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        await OpenUntilOneIsClosedAsync(store.ClientPort, "GET /version HTTP/1.1\r\nHost: store\r\n\r\n");
        await new KV.KVClient(channel).PutAsync(new() { Key = GuardedStore.Text("a") }, cancellationToken: Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
    }

    /// <summary>A watch that is denied stays open, as in etcd. Members tell anybody whether they are well.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Whoever_is_not_let_in_keeps_no_thousands_open_either_nor_does_who_asks_as_a_member(bool asMember)
    {
        var peers = $"http://127.0.0.1:{Ports.Take()}";
        await using var store = await GuardedStore.StartAsync(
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
    public async Task Whoever_shakes_hands_and_then_asks_for_nothing_is_not_waited_for()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, files.Flags("server"));
        using var client = await ConnectAsync(store.ClientPort);
        await using var tls = new SslStream(client.GetStream(), false, (_, shown, _, _) => shown is not null);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1" }, Token);
        Assert.Equal(
            0,
            await tls.ReadAsync(new byte[1], Token).AsTask().WaitAsync(2 * SharedPort.RecognitionTimeMax, Token)
        );
    }

    /// <summary>Every connection is served, the last ones in place of idle ones.</summary>
    async Task OpenUntilOneIsClosedAsync(int port, string request)
    {
        var closed = new TaskCompletionSource();
        while (!closed.Task.IsCompleted)
        {
            Assert.InRange(open.Count, 0, Memory.Connections / ConnectionLimit.PlaintextBytes);
            var client = await ConnectAsync(port);
            open.Add(client);
            await AskAsync(client, request);
            _ = ClosedAsync(client).ContinueWith(_ => closed.TrySetResult(), TaskScheduler.Default);
        }
    }

    static async Task<TcpClient> ConnectAsync(int port)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        return client;
    }

    static async Task AskAsync(TcpClient client, string request)
    {
        await client.GetStream().WriteAsync(GuardedStore.Text(request).Memory, Token);
        Assert.NotEqual(0, await client.GetStream().ReadAsync(new byte[4096], Token));
    }

    /// <summary>Zero, however the connection is ended.</summary>
    static async Task<int> EndAsync(TcpClient client)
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

    /// <summary>However it is ended, and whatever comes before.</summary>
    internal static async Task ClosedAsync(TcpClient client)
    {
        try
        {
            await client.GetStream().CopyToAsync(Stream.Null, Token);
        }
        catch (IOException)
        {
            // Reset.
        }
    }

    public void Dispose()
    {
        foreach (var client in open)
            client.Dispose();
        files.Dispose();
        authority.Dispose();
    }
}
