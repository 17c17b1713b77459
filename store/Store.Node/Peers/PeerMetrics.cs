using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// Defines the metrics of peer connections. The labels To, From, Local and Remote contain member IDs.
/// </summary>
public static class PeerMetrics
{
    public static readonly Labeled<Counter> Active = MetricRegistry.LabeledGauge(
        "etcd_network_active_peers",
        "The current number of active peer connections."
    );

    public static readonly Labeled<Counter> Disconnected = MetricRegistry.LabeledCounter(
        "etcd_network_disconnected_peers_total",
        "The total number of disconnected peers."
    );

    public static readonly Labeled<Counter> OneWay = MetricRegistry.LabeledGauge(
        "storecluster_peer_one_way",
        "Whether connections to a peer can be opened in only one direction. 1 if so, 0 otherwise. The 'blocked' label"
            + " is inbound or outbound."
    );

    public static readonly Counter MessagesRejected = MetricRegistry.Counter(
        "storecluster_peer_messages_rejected_total",
        "Total number of invalid peer messages rejected."
    );

    public static readonly Labeled<Counter> ReceivedBytes = MetricRegistry.LabeledCounter(
        "etcd_network_peer_received_bytes_total",
        "The total number of bytes received from peers."
    );

    public static readonly Labeled<Histogram> RoundTripSeconds = MetricRegistry.LabeledHistogram(
        "etcd_network_peer_round_trip_time_seconds",
        "Round-Trip-Time histogram between peers",
        Histogram.ExponentialBuckets(0.0001, 16)
    );

    public static readonly Labeled<Counter> SentBytes = MetricRegistry.LabeledCounter(
        "etcd_network_peer_sent_bytes_total",
        "The total number of bytes sent to peers."
    );

    public static readonly Labeled<Counter> SendFailures = MetricRegistry.LabeledCounter(
        "etcd_network_peer_sent_failures_total",
        "The total number of send failures from peers."
    );
}
