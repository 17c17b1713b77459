using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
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
    [Tier2]
    public async Task A_standby_sends_its_intermediate_CA_to_the_primary()
    {
        using var certificates = new ClusterCertificates();
        await File.AppendAllTextAsync(
            certificates.ClientFiles.CA,
            await File.ReadAllTextAsync(chain.RootFile, Token),
            Token
        );
        await using var primary = LoopbackCluster.Create(Product.Store, 1, certificates);
        await using var standby = LoopbackCluster.Create(Product.Store, 1, certificates);
        SiteSettings.Apply([primary, standby]);
        foreach (var cluster in new[] { primary, standby })
        {
            File.Copy(chain.ChainFile, Path.Combine(SiteSettings.CredentialsOf(cluster), "tls.crt"), overwrite: true);
            File.Copy(chain.KeyFile, Path.Combine(SiteSettings.CredentialsOf(cluster), "tls.key"), overwrite: true);
            cluster[0].Start();
        }

        await standby[0].WaitForLogAsync("ready to serve client requests");
        await new Protocol.Replication.ReplicationService.ReplicationServiceClient(standby[0].Channel).UntilAsync(
            status => status.Cluster?.Link?.Stage == Protocol.Replication.LinkStage.Following,
            Token
        );
        Assert.DoesNotContain("failed to verify certificate", primary[0].Log(), StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public async Task A_running_member_accepts_peers_of_a_reissued_CA_and_of_a_new_CA_with_the_same_subject()
    {
        using var certificates = new ClusterCertificates();
        var files = certificates.Files;
        var reissued = CertificateVariation.All.Single(each => each.Name == "a root that was reissued with its key");
        var old = new CertificateSetup(new Random(1), reissued).Encode();
        var next = new CertificateSetup(new Random(2)).Encode();
        files.Write("peer.crt", old.Chain);
        files.Write("peer.key", old.Key);
        files.Write("next.crt", next.Chain);
        files.Write("next.key", next.Key);
        files.Write("peers-ca.crt", old.Trust);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 2, certificates, Token);

        files.Write("peers-ca.crt", old.Trust + next.Trust);
        cluster[1].Kill();
        cluster[1].Start(files.Flags("next", "peer-"));
        await cluster.WaitUntilReadyAsync(Token);

        Assert.DoesNotContain(
            "failed to verify certificate",
            cluster[0].Log() + cluster[1].Log(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(SslProtocols.Tls12, true)]
    [InlineData(SslProtocols.Tls13, true)]
    [InlineData(SslProtocols.Tls12, false)]
    [InlineData(SslProtocols.Tls13, false)]
    public async Task The_probe_notices_a_request_for_a_certificate_and_sends_its_intermediate_CA(
        SslProtocols version,
        bool isRequested
    )
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var member = new MemberOptions(new Uri($"https://{listener.LocalEndpoint}"))
        {
            CAFile = chain.RootFile,
            CertFile = chain.ChainFile,
            KeyFile = chain.KeyFile,
        };
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = CredentialFiles.ReadCertificate(chain.ChainFile, chain.KeyFile),
            EnabledSslProtocols = version,
            ClientCertificateRequired = isRequested,
            CertificateChainPolicy = ChainValidator.Policy(CredentialFiles.ReadCAs(chain.RootFile)),
        };

        var probe = CertificateProbe.IsRequestedAsync([member], Token);
        using (var connection = await listener.AcceptTcpClientAsync(Token))
        {
            await using var tls = new SslStream(connection.GetStream());
            await tls.AuthenticateAsServerAsync(options, Token);
            await tls.CopyToAsync(Stream.Null, Token);
        }

        Assert.Equal(isRequested, await probe);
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
