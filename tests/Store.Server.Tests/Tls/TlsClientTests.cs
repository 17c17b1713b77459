using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Net.Certificates;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests a real process that uses TLS on its client port.</summary>
public sealed class TlsClientTests : IDisposable
{
    readonly TestCA ca = new("test-ca");
    readonly TestCA untrustedCA = new("untrusted-ca");
    readonly CertificateDirectory files = new();

    public TlsClientTests()
    {
        files.Write("server", ca.Sign("server"));
        files.Write("ca.crt", ca.Pem);
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string[] MutualTlsFlags => [.. files.Flags("server"), "--client-cert-auth", "--trusted-ca-file=" + files["ca.crt"]];

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    [Tier2]
    public async Task ALPN_selects_the_HTTP_version_on_the_client_port_and_on_the_metrics_port(string version)
    {
        var metricsUrl = $"https://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--listen-metrics-urls=" + metricsUrl,
        ]);
        using var http = Http(null, Version.Parse(version));
        foreach (var url in new[] { store.ClientUrl, metricsUrl })
        {
            using var response = await http.GetAsync(url + "/health", Token);
            Assert.Equal((HttpStatusCode.OK, Version.Parse(version)), (response.StatusCode, response.Version));
        }

        Assert.Contains("serving client traffic securely", store.Log(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Tier2]
    public async Task A_member_serves_plaintext_and_TLS_clients_on_separate_ports_or_on_the_same_port(bool samePort)
    {
        var port = Ports.Allocate();
        var (secured, plaintext) = (
            $"https://127.0.0.1:{port}",
            $"http://127.0.0.1:{(samePort ? port : Ports.Allocate())}"
        );
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            $"--listen-client-urls={secured},{plaintext}",
        ]);
        using var writing = GrpcChannel.ForAddress(plaintext);
        await new KV.KVClient(writing).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8("v") },
            cancellationToken: Token
        );
        using var reading = GrpcChannel.ForAddress(
            secured,
            new() { HttpClient = Http(null), DisposeHttpClient = true }
        );
        Assert.Equal(
            "v",
            Assert
                .Single(
                    (
                        await new KV.KVClient(reading).RangeAsync(
                            new() { Key = ByteString.CopyFromUtf8("a") },
                            cancellationToken: Token
                        )
                    ).Kvs
                )
                .Value.ToStringUtf8()
        );
        using var http = Http(null, HttpVersion.Version11);
        foreach (var url in new[] { secured, plaintext })
            Assert.Contains("true", await http.GetStringAsync(url + "/health", Token), StringComparison.Ordinal);
        if (!samePort)
            await Assert.ThrowsAnyAsync<HttpRequestException>(() =>
                http.GetAsync(secured.Replace("https", "http", StringComparison.Ordinal) + "/health", Token)
            );
    }

    /// <summary>Kubelets and Prometheus use this port, because they have no client certificate.</summary>
    [Fact]
    [Tier2]
    public async Task Health_and_metrics_are_served_in_plaintext_on_a_separate_port_when_clients_require_mTLS()
    {
        var metricsUrl = $"http://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync([
            .. MutualTlsFlags,
            "--listen-metrics-urls=" + metricsUrl,
        ]);
        using var http = new HttpClient();
        Assert.Equal("""{"health":"true","reason":""}""", await http.GetStringAsync(metricsUrl + "/health", Token));
        foreach (var path in new[] { "/livez", "/readyz", "/readyz?verbose" })
            Assert.Contains("ok", await http.GetStringAsync(metricsUrl + path, Token), StringComparison.Ordinal);
        Assert.Contains(
            "\netcd_server_has_leader",
            await http.GetStringAsync(metricsUrl + "/metrics", Token),
            StringComparison.Ordinal
        );
        // The port must not serve gRPC, which would allow access without a certificate.
        using var call = new HttpRequestMessage(HttpMethod.Post, metricsUrl + "/etcdserverpb.KV/Range")
        {
            Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } },
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var response = await http.SendAsync(call, Token);
        Assert.False(
            response.TrailingHeaders.TryGetValues("grpc-status", out var status) && status.Single() == "0",
            $"{response}"
        );
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    [Tier2]
    public async Task The_gateway_serves_clients_that_authenticate_with_mTLS(string version)
    {
        using var known = ca.Sign("known");
        await using var store = await MemberProcess.StartSingleAsync(MutualTlsFlags);
        using var http = Http(known, Version.Parse(version));
        async Task<string> PostAsync(string path, string body)
        {
            using var response = await http.PostAsync(store.ClientUrl + path, new StringContent(body), Token);
            return await response.Content.ReadAsStringAsync(Token);
        }

        Assert.Contains(
            "\"revision\":\"2\"",
            await PostAsync("/v3/kv/put", """{"key":"YQ==","value":"Yg=="}"""),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"value\":\"Yg==\"",
            await PostAsync("/v3/kv/range", """{"key":"YQ=="}"""),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Tier2]
    public async Task A_plaintext_client_is_rejected_on_a_TLS_port()
    {
        await using var store = await MemberProcess.StartSingleAsync(files.Flags("server"));
        using var http = new HttpClient();
        await Assert.ThrowsAnyAsync<HttpRequestException>(() =>
            http.GetAsync(store.ClientUrl.Replace("https", "http", StringComparison.Ordinal) + "/health", Token)
        );
        using var secured = Http(null);
        Assert.Contains(
            "true",
            await secured.GetStringAsync(store.ClientUrl + "/health", Token),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Only_clients_of_the_trusted_CA_are_accepted_and_each_rejection_is_logged_once()
    {
        using var known = ca.Sign("known");
        using var expired = ca.Sign("late", TimeSpan.FromHours(-1));
        using var unknown = untrustedCA.Sign("unknown");
        await using var store = await MemberProcess.StartSingleAsync(MutualTlsFlags);

        Assert.Contains("true", await HealthAsync(store, known), StringComparison.Ordinal);
        await AssertRejectedAsync(
            store,
            null,
            "\"server-name\":\"\",\"error\":\"tls: client didn't provide a certificate\""
        );
        await AssertRejectedAsync(store, unknown, "certificate of \\\"CN=unknown\\\"");
        await AssertRejectedAsync(store, expired, "certificate of \\\"CN=late\\\"");
    }

    [Fact]
    [Tier2]
    public async Task A_client_certificate_must_match_an_allowed_hostname()
    {
        using var allowed = ca.Sign("allowed", null, "app.example.com");
        using var other = ca.Sign("other", null, "web.example.com");
        await using var store = await MemberProcess.StartSingleAsync([
            .. MutualTlsFlags,
            "--client-cert-allowed-hostname=x.example.com,app.example.com",
        ]);

        Assert.Contains("true", await HealthAsync(store, allowed), StringComparison.Ordinal);
        await AssertRejectedAsync(store, other, "any host in --client-cert-allowed-hostname");
    }

    [Fact]
    [Tier2]
    public async Task A_stalled_handshake_times_out_and_does_not_block_other_clients()
    {
        await using var store = await MemberProcess.StartSingleAsync(files.Flags("server"));
        using var silent = new TcpClient();
        await silent.ConnectAsync(IPAddress.Loopback, store.ClientPort, Token);
        using var http = Http(null);
        Assert.Contains(
            "true",
            await http.GetStringAsync(store.ClientUrl + "/health", Token),
            StringComparison.Ordinal
        );

        Assert.Equal(
            0,
            await silent
                .GetStream()
                .ReadAsync(new byte[1], Token)
                .AsTask()
                .WaitAsync(2 * TlsOptions.HandshakeTimeout, Token)
        );
        await Wait.UntilAsync(() => store.Log().Contains("handshake timed out", StringComparison.Ordinal));
    }

    [Fact]
    [Tier2]
    public async Task The_TLS_version_and_cipher_suite_follow_the_flags()
    {
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--tls-max-version=TLS1.2",
            "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
        ]);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, store.ClientPort, Token);
        await using var tls = new SslStream(client.GetStream(), false, (_, certificate, _, _) =>
            certificate is not null
        );
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1" }, Token);
        Assert.Equal(
            (SslProtocols.Tls12, TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384),
            (tls.SslProtocol, tls.NegotiatedCipherSuite)
        );
    }

    [Fact]
    [Tier2]
    public async Task Auto_TLS_generates_a_certificate_and_stores_it_in_the_data_directory()
    {
        await using var store = await MemberProcess.StartSingleAsync("--auto-tls", "--self-signed-cert-validity=2");
        using var http = Http(null);
        Assert.Contains(
            "true",
            await http.GetStringAsync(store.ClientUrl + "/health", Token),
            StringComparison.Ordinal
        );
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(
            Path.Combine(store.DataDirectory, "fixtures", "client", "cert.pem")
        );
        Assert.InRange(certificate.NotAfter, DateTime.Now.AddDays(729), DateTime.Now.AddDays(733));
        Assert.True(certificate.MatchesHostname("127.0.0.1"));
    }

    static async Task<string> HealthAsync(MemberProcess store, X509Certificate2? certificate)
    {
        using var http = Http(certificate);
        return await http.GetStringAsync(store.ClientUrl + "/health", Token);
    }

    static async Task AssertRejectedAsync(MemberProcess store, X509Certificate2? certificate, string reason)
    {
        var exception = await Record.ExceptionAsync(() => HealthAsync(store, certificate));
        Assert.IsAssignableFrom<HttpRequestException>(exception);
        await Wait.UntilAsync(() => store.Log().Contains(reason, StringComparison.Ordinal));
        Assert.Single(store.Log().Split('\n'), line =>
            line.Contains("rejected connection on client endpoint", StringComparison.Ordinal)
            && line.Contains(reason, StringComparison.Ordinal)
        );
    }

    internal static HttpClient Http(X509Certificate2? certificate, Version? version = null)
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
        };
        if (certificate is not null)
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate;
        return new(handler)
        {
            DefaultRequestVersion = version ?? HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
        untrustedCA.Dispose();
    }
}
