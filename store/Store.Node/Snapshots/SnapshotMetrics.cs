using Store.Telemetry.Metrics;

namespace Store.Node.Snapshots;

/// <summary>Defines the metrics of snapshot transfers. The labels To and From contain member IDs.</summary>
public static class SnapshotMetrics
{
    public static readonly Labeled<Counter> Sent = MetricRegistry.LabeledCounter(
        "etcd_network_snapshot_send_success",
        "Total number of successful snapshot sends"
    );

    public static readonly Labeled<Counter> SendFailures = MetricRegistry.LabeledCounter(
        "etcd_network_snapshot_send_failures",
        "Total number of snapshot send failures"
    );

    public static readonly Labeled<Counter> Received = MetricRegistry.LabeledCounter(
        "etcd_network_snapshot_receive_success",
        "Total number of successful snapshot receives"
    );

    public static readonly Labeled<Counter> ReceiveFailures = MetricRegistry.LabeledCounter(
        "etcd_network_snapshot_receive_failures",
        "Total number of snapshot receive failures"
    );

    public static readonly Histogram SaveSeconds = MetricRegistry.Histogram(
        "etcd_snap_db_save_total_duration_seconds",
        "The total latency distributions of v3 snapshot save",
        Histogram.ExponentialBuckets(0.1, 10)
    );

    public static readonly Counter Applying = MetricRegistry.Gauge(
        "etcd_server_snapshot_apply_in_progress_total",
        "1 if the server is applying the incoming snapshot. 0 if none."
    );
}
