using System.Text;
using Microsoft.Extensions.Logging;
using Store.Net.Certificates;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.State;
using Store.Telemetry.Logging;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Tests in-process members that use TLS on their peer ports.</summary>
public sealed class TlsPeerTests : IDisposable
{
    readonly TestCA ca = new("test-ca");
    readonly TestCA untrustedCA = new("untrusted-ca");
    readonly CertificateDirectory files = new();
    readonly MemoryStream log = new();
    readonly ILogger logger;

    public TlsPeerTests()
    {
        files.Write("ca.crt", ca.Pem);
        files.Write("peer", ca.Sign("peer"));
        logger = new EtcdLoggerProvider([new StreamOutput(log)], new(), TimeProvider.System).CreateLogger("Store");
    }

    TlsOptions MutualTls =>
        new()
        {
            FlagPrefix = "peer-",
            CertFile = files["peer.crt"],
            KeyFile = files["peer.key"],
            TrustedCAFile = files["ca.crt"],
            ClientCertAuth = true,
            AllowedCommonNames = ["other", "peer"],
        };

    string Output => Encoding.UTF8.GetString(log.ToArray());

    [Fact]
    [Tier2]
    public async Task Members_with_mTLS_elect_a_leader_replicate_and_rejoin_after_a_restart()
    {
        await using var cluster = await NodeCluster.StartAsync(3, tls: MutualTls, logger: logger);
        var (leader, follower) = await cluster.RolesAsync();
        Assert.Equal(StoreError.None, (await PutAsync(cluster[leader], "a", "1")).Error);
        await Wait.UntilAsync(
            () => cluster.Running.All(node => Count(node) == 1),
            description: "all members have the key"
        );
        await cluster.StopAsync(follower);
        for (var i = 0; i < 100; i++)
            await PutAsync(cluster[leader], $"b{i}", "2");
        await cluster.StartAsync(follower, cluster.Options(follower, Enumerable.Range(0, 3)));
        await Wait.UntilAsync(
            () => Count(cluster[follower]) == 101,
            description: "the member has caught up from a snapshot or the log"
        );
    }

    [Fact]
    public async Task The_peer_port_accepts_only_allowed_common_names_from_the_trusted_CA_even_for_HTTP()
    {
        await using var cluster = await NodeCluster.StartAsync(1, tls: MutualTls, logger: logger);
        using var known = ca.Sign("peer");
        using var misnamed = ca.Sign("intruder");
        using var unknown = untrustedCA.Sign("peer");
        using var otherHost = ca.Sign("peer", null, "192.0.2.1");
        using var client = ca.SignClient("peer");
        using var http = TlsClientTests.Http(known, new(1, 1));
        Assert.Contains(
            "etcdserver",
            await http.GetStringAsync(cluster.Url(0) + "/version", Cancellation),
            StringComparison.Ordinal
        );

        await AssertRejectedAsync(misnamed, "listed in --peer-cert-allowed-cn");
        await AssertRejectedAsync(
            unknown,
            "certificate of \\\"CN=peer\\\" (serial " + unknown.SerialNumber.ToLowerInvariant()
        );
        await AssertRejectedAsync(otherHost, "(192.0.2.1) matches 127.0.0.1");
        await AssertRejectedAsync(client, "only for client authentication");
        await AssertRejectedAsync(null, "tls: client didn't provide a certificate");

        async Task AssertRejectedAsync(
            System.Security.Cryptography.X509Certificates.X509Certificate2? certificate,
            string reason
        )
        {
            using var rejected = TlsClientTests.Http(certificate, new(1, 1));
            await Assert.ThrowsAsync<HttpRequestException>(() =>
                rejected.GetStringAsync(cluster.Url(0) + "/version", Cancellation)
            );
            await Wait.UntilAsync(() => Output.Contains(reason, StringComparison.Ordinal), description: reason);
            Assert.All(Output.Split('\n').Where(line => line.Contains(reason, StringComparison.Ordinal)), line =>
                Assert.Contains("rejected connection on peer endpoint", line, StringComparison.Ordinal)
            );
        }
    }

    [Fact]
    [Tier2]
    public async Task A_peer_certificate_must_match_an_allowed_hostname_and_must_not_be_revoked()
    {
        using var known = ca.Sign("known", null, "127.0.0.1", "localhost");
        using var otherHost = ca.Sign("elsewhere", null, "127.0.0.1");
        using var revoked = ca.Sign("revoked", null, "127.0.0.1", "localhost");
        files.Write("crl.pem", ca.Revoke());
        var options = MutualTls with
        {
            AllowedCommonNames = [],
            AllowedHostNames = ["peer.example.com", "localhost"],
            CrlFile = files["crl.pem"],
        };
        await using var cluster = await NodeCluster.StartAsync(1, tls: options, logger: logger);
        await GetVersionAsync(known);
        await GetVersionAsync(revoked);
        files.Write("crl.pem", ca.Revoke(revoked));
        await GetVersionAsync(known);
        await Assert.ThrowsAsync<HttpRequestException>(() => GetVersionAsync(revoked));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetVersionAsync(otherHost));
        await Wait.UntilAsync(
            () => Output.Contains(": revoked", StringComparison.Ordinal),
            description: "the revoked certificate is logged"
        );
        await Wait.UntilAsync(
            () => Output.Contains("any host in --peer-cert-allowed-hostname", StringComparison.Ordinal),
            description: "the hostname mismatch is logged"
        );

        async Task GetVersionAsync(System.Security.Cryptography.X509Certificates.X509Certificate2 certificate)
        {
            using var http = TlsClientTests.Http(certificate, new(1, 1));
            await http.GetStringAsync(cluster.Url(0) + "/version", Cancellation);
        }
    }

    [Fact]
    public async Task A_joining_member_fetches_the_cluster_membership_over_TLS()
    {
        await using var cluster = await NodeCluster.StartAsync(1, spare: 1, tls: MutualTls, logger: logger);
        await cluster.LeaderAsync();
        using var known = ca.Sign("peer");
        var joined = await Record.ExceptionAsync(() =>
            cluster.StartAsync(
                1,
                cluster.Options(1, [0, 1]) with
                {
                    InitialClusterState = InitialClusterState.Existing,
                }
            )
        );
        Assert.Contains("no member of cluster", Assert.IsType<BootException>(joined).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public async Task Peers_connect_with_self_signed_certificates_when_auto_TLS_is_enabled()
    {
        await using var cluster = await NodeCluster.StartAsync(
            2,
            tls: new() { FlagPrefix = "peer-", SelfSigned = true },
            logger: logger
        );
        Assert.Equal(StoreError.None, (await PutAsync(await cluster.LeaderAsync(), "a", "1")).Error);
        await Wait.UntilAsync(
            () => cluster.Running.All(node => Count(node) == 1),
            description: "both members have the key"
        );
    }

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
        untrustedCA.Dispose();
        log.Dispose();
    }
}
