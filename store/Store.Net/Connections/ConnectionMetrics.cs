using Store.Telemetry.Metrics;

namespace Store.Net.Connections;

/// <summary>Defines the metrics of the connection limit.</summary>
public static class ConnectionMetrics
{
    public static readonly Counter Evicted = MetricRegistry.Counter(
        "storecluster_connections_evicted_total",
        "Total number of connections closed to stay within the connection limit."
    );

    public static readonly Counter Waiting = MetricRegistry.Gauge(
        "storecluster_connections_waiting",
        "Number of connections waiting for a TLS handshake or for capacity under the connection limit."
    );
}
