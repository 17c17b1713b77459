using System.Net;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Runs each scenario on etcd too, which shows that the expected behavior is etcd's.</summary>
[Tier2]
public sealed class EtcdParityTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Bitnami's entrypoint waits for this field before it discards the data.</summary>
    [Theory]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    public async Task A_member_whose_cluster_was_recreated_logs_a_cluster_ID_mismatch(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(product, 2, Token);
        cluster[0].Kill();
        cluster[1].Kill();
        Directory.Delete(cluster[1].DataDirectory, recursive: true);
        cluster[1].Start($"--initial-cluster={cluster[1].Name}={cluster[1].PeerUrl}");

        cluster[0].Start();

        await cluster[0].WaitForLogAsync("\"error\":\"cluster ID mismatch\"");
    }

    /// <summary>The replacement has the same peer URL, and Bitnami's entrypoint waits for the message.</summary>
    [Theory]
    [Soak(Shard.Compatibility)]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    public async Task A_member_that_was_replaced_logs_an_ID_mismatch(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            product,
            3,
            Token,
            null,
            "--strict-reconfig-check=false"
        );
        var leader = await cluster.LeaderAsync(Token);
        var replaced = cluster.Members.First(member => member != leader);
        var id = (await replaced.StatusAsync(Token)).Header.MemberId;
        replaced.Kill();
        var members = new Cluster.ClusterClient(leader.Channel);
        await members.MemberRemoveAsync(new() { ID = id }, cancellationToken: Token);
        await members.MemberAddAsync(new() { PeerURLs = { replaced.PeerUrl } }, cancellationToken: Token);

        replaced.Start();

        await Wait.UntilAsync(() =>
            replaced.Log() is var log
            && (
                log.Contains("ignored streaming request; ID mismatch", StringComparison.Ordinal)
                || log.Contains("the member has been permanently removed from the cluster", StringComparison.Ordinal)
            )
        );
    }

    /// <summary>A replaced member gets only this evidence if it cannot reach the others.</summary>
    [Theory]
    [Soak(Shard.Compatibility)]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    public async Task A_member_at_the_address_of_another_logs_an_ID_mismatch(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            product,
            2,
            Token,
            null,
            "--strict-reconfig-check=false"
        );
        var alias = cluster[1].PeerUrl.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);

        await new Cluster.ClusterClient(cluster[0].Channel).MemberAddAsync(
            new() { PeerURLs = { alias } },
            cancellationToken: Token
        );

        await cluster[1].WaitForLogAsync("ignored streaming request; ID mismatch");
    }

    [Theory]
    [Soak(Shard.Compatibility)]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    public async Task A_member_starts_with_a_copy_of_its_WAL_in_the_member_directory(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(product, 1, Token);
        cluster[0].Kill();
        var wal = Path.Combine(cluster[0].DataDirectory, "member", "wal");
        Shell.Run("cp", "-a", wal, wal + ".bak").Succeeded();

        cluster[0].Start();

        await cluster[0].WaitUntilReadyAsync(Token);
    }

    [Theory]
    [InlineData(Product.Etcd, "*", HttpStatusCode.OK)]
    [InlineData(Product.Store, "*", HttpStatusCode.OK)]
    [InlineData(Product.Etcd, "127.0.0.1", HttpStatusCode.MisdirectedRequest)]
    [InlineData(Product.Store, "127.0.0.1", HttpStatusCode.MisdirectedRequest)]
    public async Task The_allowed_hosts_apply_to_every_page_of_the_client_port_but_not_to_the_metrics_port(
        Product product,
        string hosts,
        HttpStatusCode expected
    )
    {
        var metricsUrl = $"http://127.0.0.1:{Ports.Allocate()}";
        string[] flags = [$"--host-whitelist={hosts}", $"--listen-metrics-urls={metricsUrl}", "--enable-pprof"];
        await using var cluster = await LoopbackCluster.StartAsync(product, 1, Token, null, flags);
        using var http = new HttpClient { DefaultRequestHeaders = { Host = "foreign.example" } };

        foreach (var path in new[] { "/debug/vars", "/debug/pprof/cmdline", "/metrics", "/version" })
            Assert.Equal((path, expected), (path, await StatusAsync(http, cluster[0].ClientUrl + path)));
        foreach (var path in new[] { "/metrics", "/health" })
            Assert.Equal((path, HttpStatusCode.OK), (path, await StatusAsync(http, metricsUrl + path)));
    }

    static Task<HttpStatusCode> StatusAsync(HttpClient http, string url) =>
        Wait.ForAsync(
            async () =>
            {
                using var response = await http.GetAsync(url, Token);
                return response.StatusCode;
            },
            _ => true,
            description: $"{url} is served",
            isTransient: failure => failure is HttpRequestException
        );
}
