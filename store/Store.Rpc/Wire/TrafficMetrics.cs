using Store.Telemetry.Metrics;

namespace Store.Rpc.Wire;

/// <summary>Metrics of clients' gRPC traffic.</summary>
public static class TrafficMetrics
{
    public static readonly Counter ReceivedBytes = MetricRegistry.Counter(
        "etcd_network_client_grpc_received_bytes_total",
        "The total number of bytes received from grpc clients."
    );

    public static readonly Counter SentBytes = MetricRegistry.Counter(
        "etcd_network_client_grpc_sent_bytes_total",
        "The total number of bytes sent to grpc clients."
    );

    /// <summary>Labels: type, success.</summary>
    public static readonly Labeled<Histogram> RequestSeconds = MetricRegistry.LabeledHistogram(
        "etcd_server_request_duration_seconds",
        "How long requests took to be answered, by kind.",
        Histogram.Doubling(0.0001, 20)
    );
}
