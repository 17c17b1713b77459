using Store.Telemetry.Metrics;

namespace Store.Api.Kv;

/// <summary>Counts the requests of the KV service.</summary>
public static class KvMetrics
{
    public static readonly Counter Ranges = MetricRegistry.Counter(
        "etcd_mvcc_range_total",
        "Total number of ranges seen by this member."
    );

    public static readonly Counter Puts = MetricRegistry.Counter(
        "etcd_mvcc_put_total",
        "Total number of puts seen by this member."
    );

    public static readonly Counter Deletes = MetricRegistry.Counter(
        "etcd_mvcc_delete_total",
        "Total number of deletes seen by this member."
    );

    public static readonly Counter Txns = MetricRegistry.Counter(
        "etcd_mvcc_txn_total",
        "Total number of txns seen by this member."
    );

    // etcd 3.5 also exports the number of range requests under this second metric name.
    static KvMetrics() =>
        MetricRegistry.Counter("etcd_debugging_mvcc_range_total", "Total number of ranges seen by this member.", () =>
            Ranges.Value
        );
}
