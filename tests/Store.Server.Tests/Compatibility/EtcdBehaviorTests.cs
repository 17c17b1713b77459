using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Tests behaviors that etcd's own end-to-end tests check.</summary>
[Tier2]
public sealed class EtcdBehaviorTests
{
    [Fact]
    public async Task An_empty_member_lists_itself_as_a_known_peer_and_reports_a_nonzero_size_in_use()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation);
        var status = await cluster[0].StatusAsync(Cancellation);
        using var http = new HttpClient();
        Assert.Contains(
            $"etcd_network_known_peers{{Local=\"{status.Header.MemberId:x}\",Remote=\"{status.Header.MemberId:x}\"}} 1",
            await http.GetStringAsync(cluster[0].ClientUrl + "/metrics", Cancellation),
            StringComparison.Ordinal
        );
        Assert.InRange(status.DbSizeInUse, 1, status.DbSize);
    }

    [Fact]
    public async Task The_v2_store_cannot_be_enabled()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        cluster[0].Start("--v2-deprecation=not-yet");
        await cluster[0].WaitForExitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(2, cluster[0].ExitCode);
        Assert.Contains("for flag -v2-deprecation", cluster[0].Log(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_whose_certificate_is_rejected_logs_the_same_error_as_etcd()
    {
        using var certificates = new ClusterCertificates();
        await using var cluster = LoopbackCluster.Create(Product.Store, 2, certificates);
        cluster[0].Start("--peer-cert-allowed-cn=another");
        cluster[1].Start();
        const string Expected = "remote error: tls: bad certificate";
        await Wait.UntilAsync(
            () => cluster[1].Log().Contains(Expected, StringComparison.Ordinal),
            description: Expected
        );
    }
}
