using Store.Telemetry.Metrics;

namespace Store.Node.Maintenance;

/// <summary>Metrics of the scrubber and of free disk space.</summary>
public static class DiskMetrics
{
    public static readonly Counter ReserveBytes = MetricRegistry.Gauge(
        "storecluster_disk_reserve_bytes",
        "Disk space that the member currently holds in reserve."
    );

    public static readonly Counter SpaceLow = MetricRegistry.Gauge(
        "storecluster_disk_space_low",
        "1 while the member is down to its reserve of disk space or inodes."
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
