using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Store.Client;
using Store.Replication.Sources;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests certificate files that contain a certificate and the intermediate CA that signed it.</summary>
public sealed class CertificateChainTests : IDisposable
{
    readonly ChainedCertificate chain = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Tier2]
    public async Task The_CLI_sends_its_intermediate_CA()
    {
        await using var member = await MemberProcess.StartSingleAsync(chain.MemberFlags);
        string[] command = ["history", "key", $"--endpoints={member.ClientUrl}", .. chain.ClientFlags];
        var result = await Commands.RunAsync(Binaries.Store, command, null, Token);
        Assert.True(result.ExitCode == 0, result.Error);
    }

    [Fact]
    [Tier2]
    public async Task A_client_rereads_its_chain_for_each_connection()
    {
        await using var member = await MemberProcess.StartSingleAsync(chain.MemberFlags);
        var options = new MemberOptions(new Uri(member.ClientUrl))
        {
            CAFile = chain.RootFile,
            CertFile = chain.LeafFile,
            KeyFile = chain.KeyFile,
        };
        using var client = new MemberClient(options);
        await Assert.ThrowsAsync<ClientException>(() => client.StatusAsync(Token));

        File.Copy(chain.ChainFile, chain.LeafFile, overwrite: true);
        Assert.NotEqual(0UL, (await client.StatusAsync(Token)).Header.MemberId);
        using var health = await client.GetAsync("/health", authToken: null, Token);
        Assert.Equal(HttpStatusCode.OK, health.StatusCode);
        Assert.True(await CertificateProbe.IsRequestedAsync([options], Token));
    }

    [Fact]
    [Tier2]
    public async Task A_shadow_sends_its_intermediate_CA_to_etcd()
    {
        using var certificates = new ClusterCertificates();
        var (trusted, certificate, key) = certificates.ClientFiles;
        await File.AppendAllTextAsync(trusted, await File.ReadAllTextAsync(chain.RootFile, Token), Token);
        File.Copy(chain.ChainFile, certificate, overwrite: true);
        File.Copy(chain.KeyFile, key, overwrite: true);
        await using var shadow = await LoopbackShadow.CreateAsync(certificates: certificates);
        var status = await shadow.StartAsync();
        Assert.Equal(Protocol.Replication.LinkStage.Following, status.Cluster.Link.Stage);
    }

    [Fact]
    public void Loading_a_certificate_does_not_download_its_missing_issuer()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        string[] urls = [$"http://{server.LocalEndpoint}/"];
        using var ca = new TestCA("missing");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=leaf", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(urls, urls));
        using var leaf = request.Create(
            ca.Certificate,
            new(ca.Certificate.NotBefore),
            new(ca.Certificate.NotAfter),
            [1]
        );

        var loaded = PemFile
            .FromText("the certificate", leaf.ExportCertificatePem())
            .WithKey(PemFile.FromText("the key", key.ExportPkcs8PrivateKeyPem()));

        Assert.Empty(loaded.IntermediateCertificates);
        Assert.False(server.Pending());
    }

    public void Dispose() => chain.Dispose();
}
