using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Runs the queries of etcd's Grafana dashboard and of the etcd mixin's alerts against a real Prometheus that scrapes
/// three store members.
/// </summary>
[Soak(Shard.Compatibility)]
public sealed class EtcdDashboardTests
{
    const string Job = "job=~\".*etcd.*\"",
        Failures = "Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded";

    static readonly string[] Panels =
    [
        $"sum(etcd_server_has_leader{{{Job}}})",
        $"sum(rate(grpc_server_started_total{{{Job},grpc_type=\"unary\"}}[5m]))",
        $"sum(rate(grpc_server_handled_total{{{Job},grpc_type=\"unary\",grpc_code!=\"OK\"}}[5m]))",
        Streams("etcdserverpb.Watch"),
        Streams("etcdserverpb.Lease"),
        $"etcd_mvcc_db_total_size_in_bytes{{{Job}}}",
        Quantile("etcd_disk_wal_fsync_duration_seconds"),
        Quantile("etcd_disk_backend_commit_duration_seconds"),
        $"process_resident_memory_bytes{{{Job}}}",
        $"rate(etcd_network_client_grpc_received_bytes_total{{{Job}}}[5m])",
        $"rate(etcd_network_client_grpc_sent_bytes_total{{{Job}}}[5m])",
        $"sum(rate(etcd_network_peer_received_bytes_total{{{Job}}}[5m])) by (instance)",
        $"sum(rate(etcd_network_peer_sent_bytes_total{{{Job}}}[5m])) by (instance)",
        $"sum(rate(etcd_server_proposals_failed_total{{{Job}}}[5m]))",
        $"sum(etcd_server_proposals_pending{{{Job}}})",
        $"sum(rate(etcd_server_proposals_committed_total{{{Job}}}[5m]))",
        $"sum(rate(etcd_server_proposals_applied_total{{{Job}}}[5m]))",
        $"changes(etcd_server_leader_changes_seen_total{{{Job}}}[1d])",
        Quantile("etcd_network_peer_round_trip_time_seconds"),
    ];

    /// <summary>
    /// The alert expressions without their thresholds. They are used to detect an alert that can never fire because its
    /// metric is missing.
    /// </summary>
    static readonly string[] Alerts =
    [
        $"sum without (instance) (up{{{Job}}} == bool 0) or count without (To) (sum without (instance)"
            + $" (rate(etcd_network_peer_sent_failures_total{{{Job}}}[2m])) > 0.01)",
        $"sum(up{{{Job}}} == bool 1) without (instance) - ((count(up{{{Job}}}) without (instance) + 1) / 2)",
        $"etcd_server_has_leader{{{Job}}}",
        $"increase((max without (instance) (etcd_server_leader_changes_seen_total{{{Job}}}) or 0 *"
            + $" absent(etcd_server_leader_changes_seen_total{{{Job}}}))[15m:1m])",
        $"100 * sum(rate(grpc_server_handled_total{{{Job},grpc_code=~\"{Failures}\"}}[5m]))"
            + $" without (grpc_type, grpc_code) / sum(rate(grpc_server_handled_total{{{Job}}}[5m]))"
            + " without (grpc_type, grpc_code)",
        $"histogram_quantile(0.99, sum(rate(grpc_server_handling_seconds_bucket{{{Job},"
            + "grpc_method!=\"Defragment\",grpc_type=\"unary\"}[5m])) without (grpc_type))",
        $"histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{{{Job}}}[5m]))",
        $"rate(etcd_server_proposals_failed_total{{{Job}}}[15m])",
        $"histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{{{Job}}}[5m]))",
        $"histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{{{Job}}}[5m]))",
        $"last_over_time(etcd_mvcc_db_total_size_in_bytes{{{Job}}}[5m]) /"
            + $" last_over_time(etcd_server_quota_backend_bytes{{{Job}}}[5m]) * 100",
        $"predict_linear(etcd_mvcc_db_total_size_in_bytes{{{Job}}}[4h], 4 * 60 * 60) -"
            + $" etcd_server_quota_backend_bytes{{{Job}}}",
        $"last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{{{Job}}}[5m]) /"
            + $" last_over_time(etcd_mvcc_db_total_size_in_bytes{{{Job}}}[5m])",
    ];

    [Fact]
    public async Task Every_etcd_dashboard_panel_and_mixin_alert_has_data()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, stop);
        await using var prometheus = await Prometheus.StartAsync([Scrape(cluster)], stop);
        using var writing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var writes = WriteAsync(cluster[0], writing.Token);
        await prometheus.UntilAsync("sum(up)", 3, stop);
        foreach (var query in Panels.Concat(Alerts))
            await prometheus.UntilAnyAsync(query, stop);
        await writing.CancelAsync();
        await writes;
    }

    static string Quantile(string histogram) =>
        $"histogram_quantile(0.99, sum(rate({histogram}_bucket{{{Job}}}[5m])) by (instance, le))";

    static string Streams(string service) =>
        $"sum(grpc_server_started_total{{{Job},grpc_service=\"{service}\",grpc_type=\"bidi_stream\"}}) -"
        + $" sum(grpc_server_handled_total{{{Job},grpc_service=\"{service}\",grpc_type=\"bidi_stream\"}})";

    static object Scrape(LoopbackCluster cluster) =>
        new
        {
            job_name = "etcd",
            static_configs = new[] { new { targets = cluster.Members.Select(member => member.Endpoint) } },
        };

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
}
