using System.Net;
using System.Security.Cryptography.X509Certificates;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Sends a request for every route and RPC to every listener, using every protocol. Verifies that each listener serves
/// only the routes and RPCs on its allowlist.
/// </summary>
[Tier2]
public sealed class ListenerTests : IDisposable
{
    /// <summary>
    /// The routes of the two unauthenticated ports. They are duplicated here on purpose, so that exposing a new route
    /// on these ports also requires a change to this test.
    /// </summary>
    static readonly string[] MetricsRoutes = ["/health", "/livez", "/readyz", "/version", "/metrics"],
        PeerRoutes = ["/raft/connect", "/members", "/version", "/health", "/raft/probing", "/downgrade/enabled"];

    static readonly Allowlist Metrics = new(MetricsRoutes),
        Peers = new(PeerRoutes),
        HttpClients = new([.. MetricsRoutes, "/debug/vars"], HasGateway: true);

    static readonly string[] OtherRoutes =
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

    /// <summary>
    /// The response timeouts. A stream that sends nothing before the timeout is treated as accepted, so requests that
    /// are expected to be rejected use the longer timeout.
    /// </summary>
    static readonly TimeSpan SilenceTimeout = TimeSpan.FromMilliseconds(100),
        RejectionTimeout = TimeSpan.FromSeconds(5);

    readonly TestCA ca = new("test-ca");
    readonly CertificateDirectory files = new();
    readonly X509Certificate2 clientCertificate;

    public ListenerTests()
    {
        files.Write("server", ca.Sign("server"));
        files.Write("ca.crt", ca.Pem);
        clientCertificate = ca.Sign("root");
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_metrics_port_and_the_peer_port_serve_only_their_public_routes()
    {
        var (plaintext, secured, peers) = (Url("http"), Url("https"), Url("http"));
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
            $"--listen-metrics-urls={plaintext},{secured}",
            $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}",
        ]);
        await AssertServesOnlyAsync(plaintext, Metrics);
        await AssertServesOnlyAsync(secured, Metrics);
        await AssertServesOnlyAsync(peers, Peers);
        await AssertServesOnlyAsync(store.ClientUrl, HttpClients with { HasGrpc = true });
        foreach (var url in new[] { store.ClientUrl, secured })
        {
            using var anonymous = TlsClientTests.Http(null);
            await Assert.ThrowsAsync<HttpRequestException>(() => anonymous.GetAsync(url + "/health", Token));
        }
    }

    [Fact]
    public async Task The_gRPC_only_port_and_the_HTTP_only_port_each_serve_only_their_own_protocol()
    {
        var plain = Url("http");
        await using var store = await MemberProcess.StartSingleAsync($"--listen-client-http-urls={plain}");
        await AssertServesOnlyAsync(plain, HttpClients);
        await AssertServesOnlyAsync(store.ClientUrl, new([], HasGrpc: true));
    }

    async Task AssertServesOnlyAsync(string url, Allowlist list)
    {
        using var bare = TlsClientTests.Http(
            url.StartsWith("https", StringComparison.Ordinal) ? clientCertificate : null
        );
        using var named = TlsClientTests.Http(clientCertificate);
        named.DefaultRequestHeaders.Add("token", "root.1");
        var mismatches = new List<string>();
        foreach (var http in new[] { bare, named })
        {
            foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
            {
                async Task TryAsync(HttpMethod method, string path, string? type, bool expected)
                {
                    // The peer port supports only HTTP/1.1.
                    expected &= list != Peers || version == HttpVersion.Version11;
                    var timeout = expected ? SilenceTimeout : RejectionTimeout;
                    if (await IsServedAsync(http, method, url + path, type, version, timeout) != expected)
                        mismatches.Add(
                            $"{method} {path} {type} HTTP/{version}: {(expected ? "not served" : "served")}"
                        );
                }

                foreach (var path in MetricsRoutes.Union(PeerRoutes).Concat(OtherRoutes))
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

        Assert.True(mismatches.Count == 0, $"{url}:\n{string.Join('\n', mismatches)}");
    }

    static async Task<bool> IsServedAsync(
        HttpClient http,
        HttpMethod method,
        string url,
        string? type,
        Version version,
        TimeSpan timeout
    )
    {
        using var request = new HttpRequestMessage(method, url)
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (type is not null)
        {
            // The body is one empty message.
            request.Content = new ByteArrayContent(
                type.EndsWith("json", StringComparison.Ordinal) ? "{}"u8.ToArray() : new byte[5]
            );
            request.Content.Headers.ContentType = new(type);
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(timeout);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (response.Headers.TryGetValues("grpc-status", out var status) && status.Single() == "12")
                return false;
            // The gateway also returns 404 for a lease or a member that does not exist.
            return response.StatusCode != HttpStatusCode.NotFound
                || (await response.Content.ReadAsStringAsync(limit.Token)).Contains(
                    "etcdserver:",
                    StringComparison.Ordinal
                );
        }
        catch (HttpRequestException)
        {
            // The port does not support this HTTP version.
            return false;
        }
        catch (OperationCanceledException) when (!Token.IsCancellationRequested)
        {
            return true;
        }
    }

    static string Url(string scheme) => $"{scheme}://127.0.0.1:{Ports.Allocate()}";

    sealed record Allowlist(string[] Paths, bool HasGateway = false, bool HasGrpc = false);

    public void Dispose()
    {
        clientCertificate.Dispose();
        files.Dispose();
        ca.Dispose();
    }
}
