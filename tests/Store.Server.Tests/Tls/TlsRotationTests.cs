using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Replaces certificates, keys, CAs and revocation lists under load.</summary>
[Tier2]
public sealed class TlsRotationTests : IDisposable
{
    static readonly int Rotations = Selection.Size(normal: 8, soak: 30);

    const string Ed25519Certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBSzCB/qADAgECAhRfvrJeqO8Bv4BWf9plo+Ia4G8JCzAFBgMrZXAwEjEQMA4G
        A1UEAwwHZWQyNTUxOTAgFw0yNjEyMjEwNDU0MTdaGA8yMTI2MTEyNzA0NTQxN1ow
        EjEQMA4GA1UEAwwHZWQyNTUxOTAqMAUGAytlcAMhAP0KWzbHnaM83aag2KvCF/fd
        IC7DhdVuHCBzEgXkse4bo2QwYjAdBgNVHQ4EFgQU/2JAgn9qPw1lPwODXNPeos47
        jiQwHwYDVR0jBBgwFoAU/2JAgn9qPw1lPwODXNPeos47jiQwDwYDVR0TAQH/BAUw
        AwEB/zAPBgNVHREECDAGhwR/AAABMAUGAytlcANBAJYJA+VfBc34g2RBqMuGqJB9
        ZIMniuNZELKHhqeIXa2IYZlzMdKMOzlXy7IxT5xpToO3IAcuVY3gQ6nmrUaGkws=
        -----END CERTIFICATE-----
        """;

    readonly CertificateDirectory files = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [AlsoInSoak(Shard.Faults)]
    public async Task Leaf_certificates_and_the_CA_rotate_under_load_without_failed_requests()
    {
        var ca = new TestCA("CA 0");
        Issue(ca);
        files.Write("ca.crt", ca.Pem);
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
        ]);
        using var stopping = new CancellationTokenSource();
        var counts = new long[6];
        // Half of the workers keep their connection through all rotations. The other half perform a new handshake for
        // every request.
        Task[] load =
        [
            .. Enumerable
                .Range(0, counts.Length)
                .Select(worker =>
                    Task.Run(
                        () =>
                            LoadAsync(
                                store.ClientUrl,
                                reuseConnection: worker % 2 == 0,
                                () => counts[worker]++,
                                stopping.Token
                            ),
                        Token
                    )
                ),
        ];
        for (var i = 1; i <= Rotations; i++)
        {
            var next = new TestCA($"CA {i}");
            files.Write("ca.crt", ca.Pem + next.Pem);
            await WaitForAllWorkersAsync(counts, load);
            Issue(next);
            await WaitForAllWorkersAsync(counts, load);
            files.Write("ca.crt", next.Pem);
            await WaitForAllWorkersAsync(counts, load);
            ca.Dispose();
            ca = next;
        }

        await stopping.CancelAsync();
        await Task.WhenAll(load);
        Assert.Contains(
            $"CN=server of CA {Rotations}\"",
            store.Log().Replace("\\\"", "\"", StringComparison.Ordinal),
            StringComparison.Ordinal
        );
        ca.Dispose();
    }

    [Fact]
    public async Task A_revoked_client_is_rejected_at_its_next_handshake_but_keeps_its_open_connection()
    {
        using var ca = new TestCA("test-ca");
        using var other = ca.Sign("other");
        using var client = ca.Sign("client");
        files.Write("server", ca.Sign("server"));
        files.Write("ca.crt", ca.Pem);
        files.Write("crl.pem", ca.Revoke());
        var metricsUrl = $"https://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            "--trusted-ca-file=" + files["ca.crt"],
            "--client-crl-file=" + files["crl.pem"],
            "--listen-metrics-urls=" + metricsUrl,
        ]);
        using var open = TlsClientTests.Http(client);
        await open.GetStringAsync(store.ClientUrl + "/health", Token);
        files.Write("crl.pem", ca.Revoke(client));

        await open.GetStringAsync(store.ClientUrl + "/health", Token);
        foreach (var url in new[] { store.ClientUrl, metricsUrl })
        {
            foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
            {
                using var reconnected = TlsClientTests.Http(client, version);
                await Assert.ThrowsAsync<HttpRequestException>(() =>
                    reconnected.GetStringAsync(url + "/health", Token)
                );
                using var unrevoked = TlsClientTests.Http(other, version);
                await unrevoked.GetStringAsync(url + "/health", Token);
            }
        }

        // The count is a lower bound, because the client retries automatically over HTTP/1.1.
        await Wait.UntilAsync(() =>
            store
                .Log()
                .Split('\n')
                .Count(line =>
                    line.Contains("rejected connection", StringComparison.Ordinal)
                    && line.Contains(": revoked", StringComparison.Ordinal)
                ) >= 4
        );
    }

    [Fact]
    public async Task A_truncated_or_missing_file_is_logged_once_and_the_previous_certificate_stays_in_use()
    {
        using var ca = new TestCA("test-ca");
        files.Write("server", ca.Sign("server"));
        await using var store = await MemberProcess.StartSingleAsync(files.Flags("server"));
        var fullPem = await File.ReadAllTextAsync(files["server.crt"], Token);
        files.Write("server.crt", fullPem[..(fullPem.Length / 2)]);
        for (var i = 0; i < 3; i++)
            await HealthyAsync();
        File.Delete(files["server.key"]);
        for (var i = 0; i < 3; i++)
            await HealthyAsync();
        files.Write("server", ca.Sign("renewed"));
        await HealthyAsync();

        await Wait.UntilAsync(() => store.Log().Contains("CN=renewed", StringComparison.Ordinal));
        var kept = store
            .Log()
            .Split('\n')
            .Where(line => line.Contains("failed to reload", StringComparison.Ordinal))
            .ToList();
        Assert.Equal(2, kept.Count);
        Assert.Contains("truncated", kept[0], StringComparison.Ordinal);
        Assert.Contains("no such file", kept[1], StringComparison.Ordinal);

        async Task HealthyAsync()
        {
            using var http = TlsClientTests.Http(null);
            await http.GetStringAsync(store.ClientUrl + "/health", Token);
        }
    }

    [Fact]
    public async Task Unusable_certificate_files_cause_a_one_line_error_at_startup()
    {
        using var ca = new TestCA("test-ca");
        files.Write("server", ca.Sign("server"));
        files.Write("other", ca.Sign("other"));
        files.Write("empty.crt", "");
        await AssertFailsAsync("server.crt", "gone.key", $"--key-file {files["gone.key"]}", "no such file");
        await AssertFailsAsync(
            "server.crt",
            "other.key",
            $"--key-file {files["other.key"]}",
            $"--cert-file {files["server.crt"]}"
        );
        await AssertFailsAsync("empty.crt", "server.key", $"--cert-file {files["empty.crt"]}", "no PEM");
        files.Write("ed25519.crt", Ed25519Certificate);
        await AssertFailsAsync("ed25519.crt", "server.key", $"--cert-file {files["ed25519.crt"]}", "Ed25519");
        files.Write("late", ca.Sign("late", TimeSpan.FromHours(-1)));
        await using var store = await MemberProcess.StartSingleAsync(files.Flags("late"));
        Assert.Single(store.Log().Split('\n'), line =>
            line.Contains("the certificate expired at", StringComparison.Ordinal)
        );

        async Task AssertFailsAsync(string cert, string key, string source, string detail)
        {
            var url = $"https://127.0.0.1:{Ports.Allocate()}";
            var (code, _, error) = await Commands.RunAsync(
                Binaries.Store,
                [
                    $"--data-dir={files["data"]}",
                    $"--listen-client-urls={url}",
                    $"--advertise-client-urls={url}",
                    $"--cert-file={files[cert]}",
                    $"--key-file={files[key]}",
                    "--log-level=error",
                ],
                null,
                Token
            );
            Assert.Equal(2, code);
            var message = Assert.Single(error.TrimEnd().Split('\n'));
            Assert.StartsWith($"store: {source}: ", message, StringComparison.Ordinal);
            Assert.Contains(detail, message, StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// Issues new client and server certificates. The server certificate is written shortly before its key, as happens
    /// when a Secret is copied one file at a time.
    /// </summary>
    void Issue(TestCA ca)
    {
        var name = ca.Certificate.GetNameInfo(X509NameType.SimpleName, false);
        using var client = ca.Sign("client");
        File.WriteAllBytes(files["client.pfx.new"], client.Export(X509ContentType.Pfx));
        File.Move(files["client.pfx.new"], files["client.pfx"], overwrite: true);
        files.Write("server", ca.Sign("server of " + name));
    }

    async Task LoadAsync(string url, bool reuseConnection, Action done, CancellationToken stopping)
    {
        using var kept = CreateClient();
        while (!stopping.IsCancellationRequested)
        {
            using var fresh = reuseConnection ? null : CreateClient();
            using var put = new HttpRequestMessage(HttpMethod.Post, url + "/etcdserverpb.KV/Put")
            {
                Content = new ByteArrayContent(Framed(new PutRequest { Key = ByteString.CopyFromUtf8("k") })),
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            put.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
            using var response = await (fresh ?? kept).SendAsync(put, Token);
            await response.Content.ReadAsByteArrayAsync(Token);
            Assert.True(
                response.TrailingHeaders.TryGetValues("grpc-status", out var status) && status.Single() == "0",
                $"{response}"
            );
            done();
        }
    }

    /// <summary>Creates a client that trusts the current CA file and presents the newest client certificate.</summary>
    HttpClient CreateClient()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(files["ca.crt"]);
        var certificate = X509CertificateLoader.LoadPkcs12FromFile(files["client.pfx"], null);
        var handler = new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions
            {
                CertificateChainPolicy = policy,
                ClientCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
            },
        };
        return new(handler);
    }

    static byte[] Framed(PutRequest message)
    {
        var framed = new byte[5 + message.CalculateSize()];
        BinaryPrimitives.WriteUInt32BigEndian(framed.AsSpan(1), (uint)(framed.Length - 5));
        message.WriteTo(framed.AsSpan(5));
        return framed;
    }

    /// <summary>Waits until every worker has started and completed a new request.</summary>
    static async Task WaitForAllWorkersAsync(long[] counts, Task[] load)
    {
        var before = counts.Select((_, i) => Interlocked.Read(ref counts[i])).ToArray();
        await Wait.UntilAsync(() =>
            load.Any(worker => worker.IsFaulted)
            || Enumerable.Range(0, counts.Length).All(i => Interlocked.Read(ref counts[i]) >= before[i] + 2)
        );
        foreach (var worker in load.Where(worker => worker.IsFaulted))
            await worker;
    }

    public void Dispose() => files.Dispose();
}
