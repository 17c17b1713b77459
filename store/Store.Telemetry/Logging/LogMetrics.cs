using Store.Telemetry.Metrics;

namespace Store.Telemetry.Logging;

/// <summary>Defines the metrics of the log output.</summary>
public static class LogMetrics
{
    public static readonly Counter LinesDropped = MetricRegistry.Counter(
        "storecluster_log_lines_dropped_total",
        "Total number of log lines dropped because a log output was blocked or failing."
    );
}
