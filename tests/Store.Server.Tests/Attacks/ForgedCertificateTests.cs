using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using LocalCluster;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>An authority of one's own with the real one's name, and a certificate with the real one's serial number: on
/// both ports, and for everybody who judges.</summary>
public sealed class ForgedCertificateTests : IDisposable
{
    readonly TestAuthority authority = new("authority");
    readonly CertificateFolder files = new();
    readonly Forger forger;

    public ForgedCertificateTests()
    {
        forger = new(authority.Certificate);
        files.Write("server", authority.Sign("server"));
        files.Write("ca.crt", authority.Pem);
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
    public void A_certificate_that_copies_the_authoritys_name_and_serial_is_not_trusted(ForgedIssuer by, bool sent)
    {
        X509Certificate2Collection trusted = [authority.Certificate];
        var policy = ChainValidator.Policy(trusted, ChainValidator.ClientAuth);
        if (sent)
            policy.ExtraStore.Add(forger.Authority());
        Assert.Equal(ChainError.Untrusted, ChainValidator.Validate(forger.Sign("root", by), policy, trusted).Error);
    }

    [Fact]
    public async Task A_forged_certificate_opens_neither_the_client_port_nor_the_peer_port()
    {
        var peers = $"https://127.0.0.1:{Ports.Take()}";
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            [
                .. files.Flags("server"),
                .. files.Flags("server", "peer-"),
                "--client-cert-auth",
                "--trusted-ca-file=" + files["ca.crt"],
                "--peer-client-cert-auth",
                "--peer-trusted-ca-file=" + files["ca.crt"],
                $"--listen-peer-urls={peers}",
                $"--initial-advertise-peer-urls={peers}",
            ]
        );
        using var known = authority.Sign("known");
        foreach (var url in new[] { store.Url, peers })
        {
            Assert.Contains("etcdserver", await VersionAsync(url, known, null), StringComparison.Ordinal);
            foreach (var (by, sent) in Forgeries.Select(row => row.Data))
            {
                using var forged = forger.Sign("known", by);
                await Assert.ThrowsAsync<HttpRequestException>(() =>
                    VersionAsync(url, forged, sent ? forger.Authority() : null)
                );
            }
        }
    }

    static async Task<string> VersionAsync(string url, X509Certificate2 shown, X509Certificate2? along)
    {
        using var handler = new SocketsHttpHandler
        {
            SslOptions = new()
            {
                ClientCertificateContext = SslStreamCertificateContext.Create(
                    shown,
                    along is null ? null : [along],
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
        authority.Dispose();
    }
}
