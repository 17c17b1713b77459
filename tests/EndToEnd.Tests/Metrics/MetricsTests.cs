using Xunit;

namespace EndToEnd.Tests;

/// <summary>Lints the store's /metrics output with promtool.</summary>
public sealed class MetricsTests
{
    /// <summary>
    /// Some etcd metrics violate the lint rules, such as gauges whose names end in _total. The store keeps these names
    /// because existing alerts depend on them, but it must not add new violations.
    /// </summary>
    [Fact]
    public async Task Promtool_parses_the_metrics_and_reports_only_violations_that_etcd_also_has()
    {
        var (store, etcd) = (await CheckAsync(Product.Store), await CheckAsync(Product.Etcd));
        Assert.Empty(store.Except(etcd));
    }

    static async Task<IReadOnlyList<string>> CheckAsync(Product product)
    {
        var stop = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(product, 1, stop);
        using var http = new HttpClient();
        return await Promtool.CheckMetricsAsync(await http.GetStringAsync($"{cluster[0].ClientUrl}/metrics", stop));
    }
}
