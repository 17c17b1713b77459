using Store.Telemetry.Metrics;

namespace Store.Node.Persistence;

/// <summary>Defines the metrics of the write-ahead log and the storage engine.</summary>
public static class StorageMetrics
{
    public static readonly Histogram BackendCommitSeconds = MetricRegistry.Histogram(
        "etcd_disk_backend_commit_duration_seconds",
        "The latency distributions of commit called by backend.",
        Histogram.ExponentialBuckets(0.001, 14)
    );

    public static readonly Counter CorruptionsDetected = MetricRegistry.Counter(
        "storecluster_corruptions_detected_total",
        "Total number of data corruption errors detected by this member, including those that it repaired."
    );

    /// <summary>
    /// The duration of storage engine flushes. It uses etcd's snapshot metric, because a flush persists the state as a
    /// snapshot does in etcd.
    /// </summary>
    public static readonly Histogram SnapshotFsyncSeconds = MetricRegistry.Histogram(
        "etcd_snap_fsync_duration_seconds",
        "The latency distributions of fsync called by snap.",
        Histogram.ExponentialBuckets(0.001, 14)
    );

    public static readonly Histogram WalFsyncSeconds = MetricRegistry.Histogram(
        "etcd_disk_wal_fsync_duration_seconds",
        "The latency distributions of fsync called by WAL.",
        Histogram.ExponentialBuckets(0.001, 14)
    );

    public static readonly Counter WalWriteBytes = MetricRegistry.Gauge(
        "etcd_disk_wal_write_bytes_total",
        "Total number of bytes written in WAL."
    );

    public static readonly Histogram WalWriteSeconds = MetricRegistry.Histogram(
        "etcd_disk_wal_write_duration_seconds",
        "The latency distributions of write called by WAL.",
        Histogram.ExponentialBuckets(0.001, 14)
    );
}
