using System.Text.Json;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Runs Debian's Prometheus against a real agent, with the same labels that the chart's PodMonitor adds.
/// </summary>
[Tier2]
public sealed class MonitoringTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-monitoring-");

    [Fact]
    [Soak(Shard.Backups)]
    public async Task Every_dashboard_query_returns_data()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var location = directory.CreateSubdirectory("backups").FullName;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            location,
            Path.Combine(directory.FullName, "scratch"),
            "--verification-interval=1s"
        );
        await using var prometheus = await Prometheus.StartAsync([Scrape(agent)], cancellationToken);
        await prometheus.UntilAsync("up", 1, cancellationToken);
        await agent.WaitAsync(
            "restore verification has completed",
            status => status.TryGetProperty("lastVerification", out _),
            cancellationToken,
            async () =>
                await new KV.KVClient(cluster[0].Channel).PutAsync(
                    new() { Key = ByteString.CopyFromUtf8("key") },
                    cancellationToken: cancellationToken
                )
        );
        foreach (var expression in Expressions())
        {
            // Substitute the variables as Grafana does when all values are selected.
            var query = expression
                .Replace("$__rate_interval", "10s", StringComparison.Ordinal)
                .Replace("$namespace", ".*", StringComparison.Ordinal)
                .Replace("$cluster", ".*", StringComparison.Ordinal);
            await prometheus.UntilAnyAsync(query, cancellationToken);
        }
        await prometheus.UntilAsync("store_backup_verification_success", 1, cancellationToken);
    }

    /// <summary>
    /// Uses the alerting rule from the chart with a lower threshold and a shorter pending period. The agent runs at its
    /// normal speed.
    /// </summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task The_stale_backup_alert_fires_when_credentials_are_denied_and_resolves_when_they_are_fixed()
    {
        const string alert = "StoreBackupStale";
        const string firing =
            $"count(ALERTS{{alertname=\"{alert}\",alertstate=\"firing\",namespace=\"shop\",cluster=\"orders\","
            + "severity=\"critical\"}) or vector(0)";
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var server = await S3Server.StartAsync(cancellationToken);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            server.LocationFlag,
            Path.Combine(directory.FullName, "scratch"),
            [.. server.Flags(server.Url)]
        );
        await using var prometheus = await Prometheus.StartAsync(
            [Scrape(agent)],
            cancellationToken,
            AcceleratedAlertRules.Of(alert, wait: "2s", threshold: ("> 300", "> 20"))
        );
        using var writing = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var writes = WriteAsync(cluster[0], writing.Token);
        await prometheus.UntilAsync("min(store_backup_recoverable_age_seconds) < bool 20", 1, cancellationToken);
        await prometheus.UntilAsync(firing, 0, cancellationToken);

        server.SetCredentials(valid: false);
        await prometheus.UntilAsync(firing, 1, cancellationToken);
        Assert.Equal(
            "Denied",
            (await agent.StatusAsync(cancellationToken)).GetProperty("lastFailure").GetProperty("failure").GetString()
        );
        server.SetCredentials(valid: true);
        await prometheus.UntilAsync(firing, 0, cancellationToken);
        await writing.CancelAsync();
        await writes;
    }

    /// <summary>
    /// Writes 20 times per second. Without writes, no backup would be needed and the recovery point would never become
    /// stale.
    /// </summary>
    static async Task WriteAsync(MemberProcess member, CancellationToken stop)
    {
        var keys = new KV.KVClient(member.Channel);
        while (!stop.IsCancellationRequested)
        {
            await keys.PutAsync(
                new() { Key = ByteString.CopyFromUtf8("key") },
                cancellationToken: CancellationToken.None
            );
            await Task.WhenAny(Task.Delay(50, stop));
        }
    }

    static object Scrape(AgentUnderTest agent)
    {
        var labels = new
        {
            job = "backup/shop/orders",
            @namespace = "shop",
            cluster = "orders",
            pod = "orders-1-0",
        };
        return new
        {
            job_name = "backup",
            static_configs = new[] { new { targets = new[] { new Uri(agent.Url).Authority }, labels } },
        };
    }

    static List<string> Expressions() =>
        [
            .. from panel in JsonElement
                .Parse(
                    File.ReadAllText(
                        Path.Combine(Repository.Root, "charts/store-operator/monitoring/dashboards/backups.json")
                    )
                )
                .GetProperty("panels")
                .EnumerateArray()
            from target in panel.GetProperty("targets").EnumerateArray()
            let expression = target.GetProperty("expr").GetString()!
            // MetricsTests and KubernetesBackupTests cover the operator's metrics.
            where !expression.Contains("storeoperator_", StringComparison.Ordinal)
            select expression,
        ];

    public void Dispose() => directory.Delete(recursive: true);
}
