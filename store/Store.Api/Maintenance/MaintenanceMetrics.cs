using Store.Telemetry.Metrics;

namespace Store.Api.Maintenance;

/// <summary>The metrics for client-requested snapshots, defragmentation, and hashes.</summary>
public static class MaintenanceMetrics
{
    public static readonly Histogram SnapshotSeconds = MetricRegistry.Histogram(
        "etcd_disk_backend_snapshot_duration_seconds",
        "The latency distribution of backend snapshots.",
        Histogram.ExponentialBuckets(0.01, 17)
    );

    public static readonly Histogram DefragSeconds = MetricRegistry.Histogram(
        "etcd_disk_backend_defrag_duration_seconds",
        "The latency distribution of backend defragmentation.",
        Histogram.ExponentialBuckets(0.1, 13)
    );

    public static readonly Counter DefragsRunning = MetricRegistry.Gauge(
        "etcd_disk_defrag_inflight",
        "Whether or not defrag is active on the member. 1 means active, 0 means not."
    );

    public static readonly Histogram HashRevisionSeconds = MetricRegistry.Histogram(
        "etcd_mvcc_hash_rev_duration_seconds",
        "The latency distribution of storage hash by revision operation.",
        Histogram.ExponentialBuckets(0.01, 15)
    );

    public static readonly Histogram HashSeconds = MetricRegistry.Histogram(
        "etcd_mvcc_hash_duration_seconds",
        "The latency distribution of storage hash operation.",
        Histogram.ExponentialBuckets(0.01, 15)
    );
}
