using Store.Telemetry.Metrics;

namespace Store.Rpc.FlowControl;

/// <summary>Counts how often flow control delayed, rejected, or disconnected clients.</summary>
public static class FlowControlMetrics
{
    public static readonly Counter RequestsQueued = MetricRegistry.Counter(
        "storecluster_requests_queued_total",
        "Total number of requests that were queued because their client exceeded its share of concurrent requests."
    );

    public static readonly Counter ResponsesAborted = MetricRegistry.Counter(
        "storecluster_responses_aborted_total",
        "Total number of responses aborted because the client did not read them in time."
    );

    public static readonly Counter RejectedForMemory = MetricRegistry.Counter(
        "storecluster_memory_rejected_requests_total",
        "Total number of requests and streams rejected because their client had exhausted its share of memory."
    );

    public static readonly Counter ConnectionsShed = MetricRegistry.Counter(
        "storecluster_memory_closed_connections_total",
        "Total number of connections closed because clients exceeded their share of the memory budget."
    );
}
