using Store.Telemetry.Metrics;

namespace Store.Api.Watches;

/// <summary>The metrics for watch streams.</summary>
public static class WatchMetrics
{
    public static readonly Counter Watchers = MetricRegistry.Gauge(
        "etcd_debugging_mvcc_watcher_total",
        "Total number of watchers."
    );

    public static readonly Counter Streams = MetricRegistry.Gauge(
        "etcd_debugging_mvcc_watch_stream_total",
        "Total number of watch streams."
    );

    public static readonly Counter Events = MetricRegistry.Counter(
        "etcd_debugging_mvcc_events_total",
        "Total number of events sent by this member."
    );

    /// <summary>The number of failed streams, with the labels <c>Type</c> (send or receive) and <c>API</c>.</summary>
    public static readonly Labeled<Counter> StreamFailures = MetricRegistry.LabeledCounter(
        "etcd_network_server_stream_failures_total",
        "The total number of stream failures from the local server."
    );

    public static readonly Counter SlowWatchers = MetricRegistry.Gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Total number of unsynced slow watchers."
    );

    public static readonly Counter PendingEvents = MetricRegistry.Gauge(
        "etcd_debugging_mvcc_pending_events_total",
        "Total number of pending events to be sent."
    );
}
