using System.Net;
using System.Security.Cryptography.X509Certificates;
using LocalCluster;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Every route and every RPC there is, on every listener, in every way to ask: what answers is what stands in
/// the listener's list.</summary>
public sealed class ListenerTests : IDisposable
{
    /// <summary>Written a second time: whoever opens something on these two ports, which ask nobody who they are, has
    /// to say so here, too.</summary>
    static readonly string[] OnMetrics = ["/health", "/livez", "/readyz", "/version", "/metrics"],
        OnPeers = ["/raft/connect", "/members", "/version", "/health", "/raft/probing", "/downgrade/enabled"];

    static readonly Served Metrics = new(OnMetrics),
        Peers = new(OnPeers),
        HttpClients = new([.. OnMetrics, "/debug/vars"], HasGateway: true);

    static readonly string[] Elsewhere =
    [
        "/",
        "/METRICS",
        "/metrics/",
        "//metrics",
        "/health/",
        "/healthz",
        "/v2/keys/",
        "/v3/nothing",
        "/debug/pprof/",
        "/debug/pprof/heap",
        "/debug/pprof/cmdline",
        "/debug/vars",
        "/debug/requests",
        "/config/local/log",
        "/raft",
        "/raft/snapshot",
        "/raft/stream/message/1",
        "/leases",
        "/leases/internal",
        "/members/promote/1",
        "/status",
        "/full",
    ];

    /// <summary>A stream that says nothing is served all the same; what must be refused is waited for longer.</summary>
    static readonly TimeSpan SilenceMax = TimeSpan.FromMilliseconds(100),
        RefusalMax = TimeSpan.FromSeconds(5);

    readonly TestAuthority authority = new("authority");
    readonly CertificateFolder files = new();
    readonly X509Certificate2 known;

    public ListenerTests()
    {
        files.Write("server", authority.Sign("server"));
        files.Write("ca.crt", authority.Pem);
        known = authority.Sign("root");
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Whoever_tries_everything_on_the_metrics_port_and_the_peer_port_gets_what_is_meant_for_everybody()
    {
        var (clear, secured, peers) = (Url("http"), Url("https"), Url("http"));
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            [
                .. files.Flags("server"),
                "--client-cert-auth",
                "--trusted-ca-file=" + files["ca.crt"],
                $"--listen-metrics-urls={clear},{secured}",
                $"--listen-peer-urls={peers}",
                $"--initial-advertise-peer-urls={peers}",
            ]
        );
        await CompareAsync(clear, Metrics);
        await CompareAsync(secured, Metrics);
        await CompareAsync(peers, Peers);
        await CompareAsync(store.Url, HttpClients with { HasGrpc = true });
        foreach (var url in new[] { store.Url, secured })
        {
            using var stranger = TlsClientTests.Http(null);
            await Assert.ThrowsAsync<HttpRequestException>(() => stranger.GetAsync(url + "/health", Token));
        }
    }

    [Fact]
    public async Task Whoever_tries_everything_on_the_ports_for_gRPC_alone_and_for_HTTP_alone_gets_each_on_its_own()
    {
        var plain = Url("http");
        await using var store = await StoreUnderTest.StartAsync(Token, $"--listen-client-http-urls={plain}");
        await CompareAsync(plain, HttpClients);
        await CompareAsync(store.Url, new([], HasGrpc: true));
    }

    async Task CompareAsync(string url, Served list)
    {
        using var bare = TlsClientTests.Http(url.StartsWith("https", StringComparison.Ordinal) ? known : null);
        using var named = TlsClientTests.Http(known);
        named.DefaultRequestHeaders.Add("token", "root.1");
        var wrong = new List<string>();
        foreach (var http in new[] { bare, named })
        {
            foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
            {
                async Task TryAsync(HttpMethod method, string path, string? type, bool expected)
                {
                    // Members speak HTTP/1.1 alone.
                    expected &= list != Peers || version == HttpVersion.Version11;
                    var patience = expected ? SilenceMax : RefusalMax;
                    if (await IsServedAsync(http, method, url + path, type, version, patience) != expected)
                        wrong.Add($"{method} {path} {type} HTTP/{version}: {(expected ? "not served" : "served")}");
                }

                foreach (var path in OnMetrics.Union(OnPeers).Concat(Elsewhere))
                    await TryAsync(HttpMethod.Get, path, null, list.Paths.Contains(path));
                foreach (var path in MethodRows.GatewayPaths)
                    await TryAsync(HttpMethod.Post, path, "application/json", list.HasGateway);
                foreach (var method in MethodRows.Table.Methods)
                {
                    var path = method.Path;
                    var isGrpc = version == HttpVersion.Version20;
                    var served = isGrpc && list.HasGrpc;
                    await TryAsync(HttpMethod.Post, path, "application/grpc", served);
                    await TryAsync(HttpMethod.Post, path, "application/grpc-web", expected: false);
                    await TryAsync(HttpMethod.Post, path, "application/grpc-web-text", expected: false);
                    await TryAsync(HttpMethod.Post, path, "application/json", expected: false);
                    await TryAsync(HttpMethod.Get, path, null, expected: false);
                    await TryAsync(HttpMethod.Post, path.ToUpperInvariant(), "application/grpc", expected: false);
                }
            }
        }

        Assert.True(wrong.Count == 0, $"{url}:\n{string.Join('\n', wrong)}");
    }

    static async Task<bool> IsServedAsync(
        HttpClient http,
        HttpMethod method,
        string url,
        string? type,
        Version version,
        TimeSpan patience
    )
    {
        using var request = new HttpRequestMessage(method, url)
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (type is not null)
        {
            // One empty message.
            request.Content = new ByteArrayContent(
                type.EndsWith("json", StringComparison.Ordinal) ? "{}"u8.ToArray() : new byte[5]
            );
            request.Content.Headers.ContentType = new(type);
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(patience);
        try
        {
            using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (answer.Headers.TryGetValues("grpc-status", out var status) && status.Single() == "12")
                return false;
            // The gateway says so, too, of a lease or a member that is not there.
            return answer.StatusCode != HttpStatusCode.NotFound
                || (await answer.Content.ReadAsStringAsync(limit.Token)).Contains(
                    "etcdserver:",
                    StringComparison.Ordinal
                );
        }
        catch (HttpRequestException)
        {
            // The port does not speak this version.
            return false;
        }
        catch (OperationCanceledException) when (!Token.IsCancellationRequested)
        {
            return true;
        }
    }

    static string Url(string scheme) => $"{scheme}://127.0.0.1:{Ports.Take()}";

    sealed record Served(string[] Paths, bool HasGateway = false, bool HasGrpc = false);

    public void Dispose()
    {
        known.Dispose();
        files.Dispose();
        authority.Dispose();
    }
}
