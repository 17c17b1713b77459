using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Grpc.Core;
using Store.Rpc.Monitoring;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests the metrics and logs of a member with tenants.</summary>
[Tier2]
public sealed partial class TenantMonitoringTests(TenantMonitoringTests.Member member)
    : IClassFixture<TenantMonitoringTests.Member>
{
    const string Prefix = "storecluster_tenant_";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    TenantCluster Cluster => member.Cluster;

    [Fact]
    public async Task Only_root_reads_metrics_and_debug_pages_on_the_client_port()
    {
        var tenant = await Cluster.CreateTenantAsync("curious");
        var url = Cluster.Members[0].ClientUrl;
        foreach (var path in new[] { "/metrics", "/debug/vars" })
        {
            Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(url + path, null));
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(url + path, tenant));
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(url + path, Cluster.Root));
        }
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(url + "/readyz", null));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(member.MetricsUrl + "/metrics", null));
    }

    [Fact]
    public async Task Metrics_report_a_tenants_usage_and_failures_until_it_is_deleted()
    {
        var tenant = await Cluster.CreateTenantAsync("full", new() { QuotaBytes = 10_000, MaxWatches = 1 });
        await tenant.PutAsync("a", new('x', 4_000));
        await tenant.PutAsync("a", new('x', 9_000));
        await ScrapeAsync();
        await Assert.ThrowsAsync<RpcException>(() => tenant.PutAsync("b", new('x', 9_000)));
        using var watch = tenant.Watch.Watch(cancellationToken: Token);
        for (var i = 0; i < 2; i++)
        {
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Text("a") } }, Token);
            await watch.ResponseStream.MoveNext(Token);
        }

        var metrics = await Wait.ForAsync(ScrapeAsync, all =>
            all[Series("request_failures_total", "reason=\"NoSpace\",")] == 1
        );
        Assert.InRange(metrics[Series("used_bytes")], 9_000, 10_000);
        Assert.InRange(metrics[Series("history_bytes")], 4_000, 5_000);
        Assert.InRange(metrics[Series("request_duration_seconds_count")], 1, 3);
        Assert.Equal(10_000, metrics[Series("quota_bytes")]);
        string[] ones =
        [
            Series("keys"),
            Series("watches"),
            Series("connections"),
            Series("state", "state=\"Active\","),
            Series("throttled_total", "limit=\"Watches\","),
        ];
        Assert.All(ones, series => Assert.Equal(1, metrics[series]));

        await Cluster.Root.Tenants.UpdateAsync(new() { Name = "full", Suspended = true }, cancellationToken: Token);
        await Assert.ThrowsAsync<RpcException>(() => tenant.GetAsync("a"));
        await Wait.ForAsync(ScrapeAsync, all =>
            all[Series("suspended")] == 1 && all[Series("request_failures_total", "reason=\"Suspended\",")] == 1
        );

        await Cluster.Root.Tenants.DeleteAsync(new() { Name = "full", WithData = true }, cancellationToken: Token);
        await Wait.ForAsync(ScrapeAsync, all =>
            !all.Keys.Any(series => series.Contains("\"full\"", StringComparison.Ordinal))
        );

        static string Series(string name, string labels = "") => $"{Prefix}{name}{{{labels}tenant=\"full\"}}";
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task The_number_of_series_is_bounded_and_a_full_tenant_replaces_an_idle_one()
    {
        for (var i = 0; i < TenantActivity.MaxExported + 5; i++)
            await Cluster.Root.Tenants.CreateAsync(new() { Name = $"idle-{i}" }, cancellationToken: Token);
        var late = await Cluster.CreateTenantAsync("late", new() { QuotaBytes = 10_000 });
        Assert.DoesNotContain(Prefix + "keys{tenant=\"late\"}", await ScrapeAsync());
        await late.PutAsync("a", new('x', 9_000));

        var metrics = await ScrapeAsync();
        Assert.Equal(1, metrics[Prefix + "keys{tenant=\"late\"}"]);
        var states = metrics.Where(each => each.Key.StartsWith(Prefix + "state{", StringComparison.Ordinal)).ToList();
        Assert.Equal(TenantActivity.MaxExported + 1, states.Count);
        Assert.Equal(metrics["storecluster_tenants{state=\"Active\"}"], states.Sum(each => each.Value));
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public void Tenants_near_their_limits_do_not_displace_the_busiest_and_similar_tenants_keep_their_places()
    {
        RankedTenant[] tenants =
        [
            .. Enumerable.Range(1, 5).Select(id => new RankedTenant((uint)id, id, 0, false)),
            new(6, 0, 150, IsExported: false),
            new(7, 0, 100, IsExported: true),
        ];
        Assert.Equal([3u, 4u, 5u, 7u], TenantRanking.Select(tenants, 4).Order());
    }

    [Fact]
    public async Task Every_metric_of_the_dashboard_and_the_alerts_has_series_after_history_was_removed()
    {
        var tenant = await Cluster.CreateTenantAsync("trimmed", new() { QuotaBytes = 10_000 });
        var revision = await tenant.PutAsync("a", new('x', 9_000));
        await Cluster.Root.Invoker.EraseHistoryAsync(revision);
        var exported = (await ScrapeAsync()).Keys.Select(series => series.Split('{')[0]);
        var used = new[] { "rules.yaml", "dashboards/tenants.json" }
            .Select(file => Path.Combine(Repository.Root, "charts/store-operator/monitoring", file))
            .SelectMany(path => TenantMetric().Matches(File.ReadAllText(path)), (_, match) => match.Value);
        Assert.Empty(used.Except(exported));
    }

    [Fact]
    public async Task The_audit_log_and_the_slow_request_log_name_the_tenant()
    {
        var tenant = await Cluster.CreateTenantAsync("logged");
        await tenant.Kv.RangeAsync(new() { Key = Text("/audited"), RangeEnd = Text("\0") }, cancellationToken: Token);
        var audited = await FindAsync(member.AuditFile, line =>
            (string?)line["user"] == "logged" && line["keys"] != null
        );
        Assert.Equal("logged", (string?)audited["tenant"]);
        Assert.Equal(
            ("/audited", "\0"),
            ((string?)audited["keys"]![0]!["key"], (string?)audited["keys"]![0]!["rangeEnd"])
        );
        // The slow request log is rate limited, so the request is repeated until it is logged.
        await FindAsync(
            Cluster.Members[0].LogFile,
            line => (string?)line["tenant"] == "logged" && line["time spent"] != null,
            () => tenant.PutAsync("slow")
        );
    }

    static async Task<JsonNode> FindAsync(string file, Func<JsonNode, bool> isMatch, Func<Task>? cause = null)
    {
        return (await Wait.ForAsync(TryFindAsync, found => found is not null))!;

        async Task<JsonNode?> TryFindAsync()
        {
            await (cause?.Invoke() ?? Task.CompletedTask);
            using var reader = new StreamReader(
                new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite)
            );
            var lines = (await reader.ReadToEndAsync(Token)).Split('\n')[..^1].Where(line => line.StartsWith('{'));
            return lines.Select(line => JsonNode.Parse(line)!).FirstOrDefault(isMatch);
        }
    }

    static async Task<HttpStatusCode> StatusAsync(string url, UserClient? client)
    {
        using var http = new HttpClient();
        if (client is not null)
            http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", client.Token);
        using var response = await http.GetAsync(new Uri(url), Token);
        return response.StatusCode;
    }

    async Task<Dictionary<string, double>> ScrapeAsync()
    {
        using var http = new HttpClient();
        return (await http.GetStringAsync(new Uri(member.MetricsUrl + "/metrics"), Token))
            .Split('\n')
            .Where(line => line.StartsWith("storecluster_", StringComparison.Ordinal))
            .Select(line => line.Split(' '))
            .ToDictionary(parts => parts[0], parts => double.Parse(parts[^1], CultureInfo.InvariantCulture));
    }

    [GeneratedRegex("storecluster_(tenant|history)[a-z_]+")]
    private static partial Regex TenantMetric();

    public sealed class Member : IAsyncLifetime
    {
        readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("tenant-monitoring-");

        public TenantCluster Cluster { get; private set; } = null!;

        public string MetricsUrl { get; } = $"http://127.0.0.1:{Ports.Allocate()}";

        public string AuditFile => Path.Combine(directory.FullName, "audit.log");

        public async ValueTask InitializeAsync() =>
            Cluster = await TenantCluster.StartAsync(
                1,
                tls: false,
                CancellationToken.None,
                $"--listen-metrics-urls={MetricsUrl}",
                $"--audit-log-path={AuditFile}",
                "--warning-unary-request-duration=1us"
            );

        public async ValueTask DisposeAsync()
        {
            await Cluster.DisposeAsync();
            directory.Delete(recursive: true);
        }
    }
}
