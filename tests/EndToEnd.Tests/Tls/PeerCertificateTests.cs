using Xunit;

namespace EndToEnd.Tests;

/// <summary>Verifies that with peer TLS, certificates determine which members can join the cluster.</summary>
public sealed class PeerCertificateTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_with_a_certificate_from_another_CA_is_rejected_until_it_gets_a_trusted_one()
    {
        using var certificates = new ClusterCertificates();
        using var untrustedCA = new TestCA("stranger");
        certificates.Files.Write("third", untrustedCA.Sign("third"));
        await using var cluster = LoopbackCluster.Create(Product.Store, 3, certificates);
        var third = cluster[2];
        cluster[0].Start();
        cluster[1].Start();
        third.Start([.. certificates.Files.Flags("third", "peer-")]);
        await cluster[0].WaitUntilReadyAsync(Cancellation);
        await cluster[1].WaitUntilReadyAsync(Cancellation);

        // Both the rejecting member and the rejected member log the failure.
        await WaitForLogAsync(cluster[0], "rejected connection", "certificate of \\\"CN=third\\\"");
        await WaitForLogAsync(third, "peer rejected", "remote error: tls: bad certificate");

        certificates.IssuePeer("third");
        await third.WaitUntilReadyAsync(Cancellation);
        Assert.Equal(
            (await cluster[0].StatusAsync(Cancellation)).Leader,
            (await third.StatusAsync(Cancellation)).Leader
        );
    }

    /// <summary>
    /// The member checks the allowed hostnames on both outgoing and incoming peer connections. Because it cannot join,
    /// it has no cluster data and does not serve clients.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task A_member_whose_allowed_hostnames_match_none_of_its_peers_cannot_join()
    {
        using var certificates = new ClusterCertificates();
        await using var cluster = LoopbackCluster.Create(Product.Store, 3, certificates);
        var third = cluster[2];
        cluster[0].Start();
        cluster[1].Start();
        third.Start(
            "--peer-cert-allowed-hostname=elsewhere.example",
            "--experimental-wait-cluster-ready-timeout=100ms"
        );
        await cluster[0].WaitUntilReadyAsync(Cancellation);
        await cluster[1].WaitUntilReadyAsync(Cancellation);
        const string Reason = "any host in --peer-cert-allowed-hostname";
        await WaitForLogAsync(
            third,
            "rejected connection",
            $"\"remote-addr\":\"127.0.0.1:{cluster[0].PeerPort}\"",
            Reason
        );
        await WaitForLogAsync(cluster[0], "peer rejected", $"127.0.0.1:{third.PeerPort}");
        Assert.DoesNotContain("ready to serve client requests", third.Log(), StringComparison.Ordinal);
        third.Kill();
        third.Start();
        await third.WaitUntilReadyAsync(Cancellation);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Members_with_automatically_generated_certificates_bootstrap_a_cluster()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3, flags: "--peer-auto-tls");
        static string ToHttps(string urls) => urls.Replace("http://", "https://", StringComparison.Ordinal);
        foreach (var member in cluster.Members)
        {
            var url = ToHttps(member.PeerUrl);
            member.Start(
                $"--listen-peer-urls={url}",
                $"--initial-advertise-peer-urls={url}",
                $"--initial-cluster={ToHttps(cluster.InitialCluster)}"
            );
        }

        await cluster.WaitUntilReadyAsync(Cancellation);
        Assert.All(cluster.Members, member =>
            Assert.True(File.Exists(Path.Combine(member.DataDirectory, "fixtures", "peer", "cert.pem")))
        );
        using var plain = new HttpClient();
        await Assert.ThrowsAnyAsync<HttpRequestException>(() =>
            plain.GetStringAsync(cluster[0].PeerUrl + "/version", Cancellation)
        );
    }

    /// <summary>
    /// Waits for a log line that contains all of the given strings. Log lines appear shortly after the events that they
    /// describe.
    /// </summary>
    internal static Task WaitForLogAsync(MemberProcess member, params string[] fragments) =>
        Wait.UntilAsync(
            () => member.Log().Split('\n').Any(line => fragments.All(line.Contains)),
            description: $"{member.Name} logs: {string.Join(" … ", fragments)}"
        );
}
