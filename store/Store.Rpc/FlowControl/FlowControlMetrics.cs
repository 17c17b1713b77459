using Store.Telemetry.Metrics;

namespace Store.Rpc.FlowControl;

/// <summary>Counts how often flow control delayed, rejected or disconnected clients.</summary>
public static class FlowControlMetrics
{
    public static readonly Counter Waited = MetricRegistry.Counter(
        "storecluster_requests_waited_total",
        "The total number of requests that had to wait because their client had more than its share under way."
    );

    public static readonly Counter ResponsesAborted = MetricRegistry.Counter(
        "storecluster_answers_given_up_total",
        "The total number of answers that were given up because their client did not take them in time."
    );

    public static readonly Counter RejectedForMemory = MetricRegistry.Counter(
        "storecluster_memory_rejected_requests_total",
        "The total number of requests and streams rejected because their client held its share of memory."
    );

    public static readonly Counter ConnectionsShed = MetricRegistry.Counter(
        "storecluster_memory_closed_connections_total",
        "The total number of connections closed because clients held more than their share of the memory budget."
    );
}
