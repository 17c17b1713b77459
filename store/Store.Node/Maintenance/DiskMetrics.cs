using Store.Telemetry.Metrics;

namespace Store.Node.Maintenance;

/// <summary>Defines the metrics of the scrubber and the disk space monitor.</summary>
public static class DiskMetrics
{
    public static readonly Counter ReserveBytes = MetricRegistry.Gauge(
        "storecluster_disk_reserve_bytes",
        "Disk space in bytes that the member currently holds in reserve."
    );

    public static readonly Counter SpaceLow = MetricRegistry.Gauge(
        "storecluster_disk_space_low",
        "Whether the member is low on disk space or inodes and has only its reserve left. 1 if low, 0 otherwise."
    );

    public static readonly Counter ScrubFailures = MetricRegistry.Counter(
        "storecluster_scrub_failures_total",
        "Total number of scrubber passes that could not check or repair a file."
    );

    public static readonly Counter ScrubPasses = MetricRegistry.Counter(
        "storecluster_scrub_passes_total",
        "Total number of completed scrubber passes."
    );

    public static readonly Counter ScrubbedBytes = MetricRegistry.Counter(
        "storecluster_scrub_read_bytes_total",
        "Total number of bytes that the scrubber has verified."
    );
}
