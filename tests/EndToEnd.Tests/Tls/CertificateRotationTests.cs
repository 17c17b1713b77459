using System.Net;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Repeatedly rotates all client and peer certificates and CAs of three real members while clients write, read and
/// watch.
/// </summary>
[Soak(Shard.Faults)]
public sealed class CertificateRotationTests(ITestOutputHelper output)
{
    /// <summary>
    /// The number of rotations between restarts of one member. A restart forces that member and its peers to perform
    /// new handshakes with the latest certificates.
    /// </summary>
    const int RestartEvery = 6;

    static readonly int Rotations = Selection.Size(normal: 8, soak: 30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Certificates_and_CAs_are_rotated_under_load_without_any_failed_request()
    {
        using var certificates = new ClusterCertificates();
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, certificates, Cancellation);
        var leader = await cluster.LeaderAsync(Cancellation);
        // This member is killed periodically, so it receives no client load. The other two form a quorum.
        var restarted = cluster.Members.First(member => member != leader);
        try
        {
            await using var load = await SteadyLoad.StartAsync(
                cluster.Members.Where(member => member != restarted),
                Cancellation
            );
            for (var n = 1; n <= Rotations; n++)
            {
                foreach (var step in new[] { certificates.AddNewCAs, certificates.Reissue, certificates.RemoveOldCAs })
                {
                    step();
                    await load.WaitForAllClientsAsync();
                }

                foreach (var member in cluster.Members)
                    await AssertPeerHandshakeAsync(certificates, member);
                if (n % RestartEvery != 0)
                    continue;
                restarted.Kill();
                restarted.Start();
                await restarted.WaitUntilReadyAsync(Cancellation);
            }

            var (writes, reads, seen) = await load.StopAsync();
            output.WriteLine(
                $"{Rotations} rotations, {writes} writes and {reads} reads without a failure, {seen} events on each"
                    + $" long-lived watch"
            );
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            Assert.Fail($"{exception.Message}\n{cluster.Logs()}");
        }

        Assert.All(cluster.Members, member =>
            Assert.DoesNotContain("rejected connection", member.Log(), StringComparison.Ordinal)
        );
        foreach (var member in cluster.Members)
            await PeerCertificateTests.WaitForLogAsync(member, $"CN=peer {certificates.Generation}\"");
    }

    /// <summary>Performs a handshake on the peer port with the current peer certificate and CAs.</summary>
    static async Task AssertPeerHandshakeAsync(ClusterCertificates certificates, MemberProcess member)
    {
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = certificates.ForPeers() })
        {
            DefaultRequestVersion = HttpVersion.Version11,
        };
        Assert.Contains(
            "etcdserver",
            await http.GetStringAsync(member.PeerUrl + "/version", Cancellation),
            StringComparison.Ordinal
        );
    }
}
