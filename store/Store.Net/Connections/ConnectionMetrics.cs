using Store.Telemetry.Metrics;

namespace Store.Net.Connections;

/// <summary>Metrics of the connection limit.</summary>
public static class ConnectionMetrics
{
    public static readonly Counter Evicted = MetricRegistry.Counter(
        "storecluster_connections_evicted_total",
        "Total number of connections closed to stay within the connection limit."
    );

    public static readonly Counter Waiting = MetricRegistry.Gauge(
        "storecluster_connections_waiting",
        "Connections that wait for their TLS handshake or for room within the connection limit."
    );
}
