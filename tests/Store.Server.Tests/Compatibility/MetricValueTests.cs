using Xunit;

namespace Store.Server.Tests;

/// <summary>Compares the values of etcd's metrics on real etcd and on the store.</summary>
[Soak(Shard.Compatibility)]
public sealed class MetricValueTests(ITestOutputHelper output)
{
    const string Applied = "etcd_server_proposals_applied_total";

    static readonly string[] Operations =
    [
        "etcd_mvcc_range_total",
        "etcd_mvcc_put_total",
        "etcd_mvcc_delete_total",
        "etcd_mvcc_txn_total",
    ];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_Kubernetes_shaped_load_gives_about_the_same_values_unless_the_difference_is_documented()
    {
        var values = await Task.WhenAll(MeasureLoadAsync(Product.Etcd), MeasureLoadAsync(Product.Store));
        var (etcd, store) = (values[0], values[1]);

        output.WriteLine(MetricComparison.Table(etcd, store));
        new MetricComparison(Tolerance: 0.15, Slack: 0).AssertSimilar(etcd, store);
        // At most one timestamp follows each write.
        Assert.InRange(store[Applied], 0.9 * etcd[Applied], 2 * etcd[Applied]);
        Assert.Empty(MetricComparison.Documented.Except(store.Series.Keys.Select(MetricValues.NameOf)));
    }

    [Fact]
    public async Task Every_kind_of_request_counts_the_same_operations_on_the_serving_member_and_on_another()
    {
        var counts = await Task.WhenAll(CountOperationsAsync(Product.Etcd), CountOperationsAsync(Product.Store));

        output.WriteLine(string.Join('\n', counts[0].Zip(counts[1])));
        Assert.Equal(counts[0], counts[1]);
    }

    [Fact]
    public async Task A_standby_counts_the_writes_that_it_replicates()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await b.UntilFollowingAsync(await a.Root.PutAsync("key"));
        var before = await b.Member.MetricAsync("etcd_mvcc_put_total");

        await b.UntilFollowingAsync(await a.Root.PutAsync("key"));

        Assert.Equal(before + 1, await b.Member.MetricAsync("etcd_mvcc_put_total"));
    }

    static async Task<MetricValues> MeasureLoadAsync(Product product)
    {
        // A long election timeout keeps the leader on a busy machine.
        await using var cluster = await LoopbackCluster.StartAsync(product, 3, Token, null, "--election-timeout=5000");
        var leader = await cluster.LeaderAsync(Token);
        var before = MetricValues.Sum(await ScrapeSettledAsync(cluster));
        using var load = new KubernetesShapedLoad(leader);
        await load.RunAsync();
        return MetricValues.Sum(await ScrapeSettledAsync(cluster)).Since(before);
    }

    /// <summary>Returns what each request adds to the operations of each member.</summary>
    static async Task<List<string>> CountOperationsAsync(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(product, 2, Token);
        var counts = new List<string>();
        var before = await ScrapeSettledAsync(cluster);
        foreach (var (name, send) in CountedRequests.For(cluster[0]))
        {
            await send();
            var after = await ScrapeSettledAsync(cluster);
            var added = after.Zip(before, (now, earlier) => now.Since(earlier));
            counts.Add($"{name}: {string.Join(" and ", added.Select(OperationsIn))}");
            before = after;
        }
        return counts;
    }

    static string OperationsIn(MetricValues values) => string.Join(' ', Operations.Select(series => values[series]));

    /// <summary>Scrapes each member once all have applied the same entries. A scrape itself is not atomic.</summary>
    static async Task<MetricValues[]> ScrapeSettledAsync(LoopbackCluster cluster)
    {
        await Wait.ForAsync(ScrapeAsync, IsSettled);
        return await ScrapeAsync();

        Task<MetricValues[]> ScrapeAsync() => Task.WhenAll(cluster.Members.Select(MetricValues.ScrapeAsync));
    }

    static bool IsSettled(MetricValues[] members)
    {
        var committed = members.Max(values => values["etcd_server_proposals_committed_total"]);
        return members.All(values => values[Applied] == committed && values["etcd_cluster_version"] > 0);
    }
}
