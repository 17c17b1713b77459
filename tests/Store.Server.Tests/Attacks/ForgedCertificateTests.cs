using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that the chain validator, the client port and the peer port reject forged certificates. The forgeries copy
/// the name or the serial number of the real CA.
/// </summary>
[Tier2]
public sealed class ForgedCertificateTests : IDisposable
{
    readonly TestCA ca = new("test-ca");
    readonly CertificateDirectory files = new();
    readonly Forger forger;

    public ForgedCertificateTests()
    {
        forger = new(ca.Certificate);
        files.Write("server", ca.Sign("server"));
        files.Write("ca.crt", ca.Pem);
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<ForgedIssuer, bool> Forgeries
    {
        get
        {
            var data = new TheoryData<ForgedIssuer, bool>();
            foreach (var issuer in Enum.GetValues<ForgedIssuer>())
            {
                data.Add(issuer, false);
                data.Add(issuer, true);
            }

            return data;
        }
    }

    [Theory]
    [MemberData(nameof(Forgeries))]
    public void A_certificate_that_copies_the_name_and_serial_number_of_the_CA_is_not_trusted(
        ForgedIssuer by,
        bool includesCA
    )
    {
        X509Certificate2Collection trusted = [ca.Certificate];
        var policy = ChainValidator.Policy(trusted, ChainValidator.ClientAuth);
        if (includesCA)
            policy.ExtraStore.Add(forger.CreateCA());
        Assert.Equal(ChainError.Untrusted, ChainValidator.Validate(forger.Sign("root", by), policy, trusted).Error);
    }

    [Fact]
    public async Task A_forged_certificate_is_rejected_on_the_client_port_and_on_the_peer_port()
    {
        var peers = $"https://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            .. files.Flags("server", "peer-"),
            "--client-cert-auth",
            "--trusted-ca-file=" + files["ca.crt"],
            "--peer-client-cert-auth",
            "--peer-trusted-ca-file=" + files["ca.crt"],
            $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}",
        ]);
        using var known = ca.Sign("known");
        foreach (var url in new[] { store.ClientUrl, peers })
        {
            Assert.Contains("etcdserver", await VersionAsync(url, known, null), StringComparison.Ordinal);
            foreach (var (by, includesCA) in Forgeries.Select(row => row.Data))
            {
                using var forged = forger.Sign("known", by);
                await Assert.ThrowsAsync<HttpRequestException>(() =>
                    VersionAsync(url, forged, includesCA ? forger.CreateCA() : null)
                );
            }
        }
    }

    static async Task<string> VersionAsync(
        string url,
        X509Certificate2 clientCertificate,
        X509Certificate2? intermediate
    )
    {
        using var handler = new SocketsHttpHandler
        {
            SslOptions = new()
            {
                ClientCertificateContext = SslStreamCertificateContext.Create(
                    clientCertificate,
                    intermediate is null ? null : [intermediate],
                    offline: true
                ),
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            },
        };
        using var http = new HttpClient(handler);
        return await http.GetStringAsync(url + "/version", Token);
    }

    public void Dispose()
    {
        forger.Dispose();
        files.Dispose();
        ca.Dispose();
    }
}
