using Store.Telemetry.Metrics;

namespace Store.Node.Loop;

/// <summary>Defines the metrics that the replica loop records.</summary>
public static class LoopMetrics
{
    /// <summary>
    /// The apply duration, with the labels op, success and version. See <see cref="ApplyDurations"/>.
    /// </summary>
    public static readonly Labeled<Histogram> ApplySeconds = MetricRegistry.LabeledHistogram(
        "etcd_server_apply_duration_seconds",
        "The latency distributions of v2 apply called by backend.",
        Histogram.ExponentialBuckets(0.0001, 20)
    );

    public static readonly Counter CompactedKeys = MetricRegistry.Counter(
        "etcd_debugging_mvcc_db_compaction_keys_total",
        "Total number of db keys compacted."
    );

    public static readonly Histogram CompactionMilliseconds = MetricRegistry.Histogram(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
        "Bucketed histogram of db compaction total duration.",
        Histogram.ExponentialBuckets(100, 14)
    );

    public static readonly Histogram CompactionPauseMilliseconds = MetricRegistry.Histogram(
        "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
        "Bucketed histogram of db compaction pause duration.",
        Histogram.ExponentialBuckets(1, 13)
    );

    public static readonly Counter HeartbeatSendFailures = MetricRegistry.Counter(
        "etcd_server_heartbeat_send_failures_total",
        "The total number of leader heartbeat send failures (likely overloaded from slow disk)."
    );

    public static readonly Counter LastCompaction = MetricRegistry.Gauge(
        "etcd_debugging_mvcc_db_compaction_last",
        "The unix time of the last db compaction. Resets to 0 on start."
    );

    public static readonly Counter LeaderChanges = MetricRegistry.Counter(
        "etcd_server_leader_changes_seen_total",
        "The number of leader changes seen."
    );

    public static readonly Histogram LeaseTtlSeconds = MetricRegistry.Histogram(
        "etcd_debugging_lease_ttl_total",
        "Bucketed histogram of lease TTLs.",
        Histogram.ExponentialBuckets(1, 24)
    );

    public static readonly Counter LeasesExpired = MetricRegistry.Counter(
        "etcd_debugging_server_lease_expired_total",
        "The total number of expired leases."
    );

    public static readonly Counter LeasesGranted = MetricRegistry.Counter(
        "etcd_debugging_lease_granted_total",
        "The total number of granted leases."
    );

    public static readonly Counter LeasesRenewed = MetricRegistry.Counter(
        "etcd_debugging_lease_renewed_total",
        "The number of renewed leases seen by the leader."
    );

    public static readonly Counter LeasesRevoked = MetricRegistry.Counter(
        "etcd_debugging_lease_revoked_total",
        "The total number of revoked leases."
    );

    public static readonly Counter ProposalsFailed = MetricRegistry.Counter(
        "etcd_server_proposals_failed_total",
        "The total number of failed proposals seen."
    );

    public static readonly Counter ProposalsPending = MetricRegistry.Gauge(
        "etcd_server_proposals_pending",
        "The current number of pending proposals to commit."
    );

    public static readonly Counter ReadIndexesFailed = MetricRegistry.Counter(
        "etcd_server_read_indexes_failed_total",
        "The total number of failed read indexes seen."
    );

    public static readonly Counter SlowApplies = MetricRegistry.Counter(
        "etcd_server_slow_apply_total",
        "The total number of slow apply requests (likely overloaded from slow disk)."
    );

    public static readonly Counter SlowReadIndexes = MetricRegistry.Counter(
        "etcd_server_slow_read_indexes_total",
        "The total number of pending read indexes not in sync with leader's or timed out read index requests."
    );

    public static readonly Counter StateCorrupt = MetricRegistry.Gauge(
        "storecluster_state_corrupt",
        "Whether this member's database is corrupt, has diverged or is being rebuilt. 1 if so, 0 otherwise."
    );

    public static readonly Counter StateUnrepairable = MetricRegistry.Gauge(
        "storecluster_state_unrepairable",
        "Whether this member's database is corrupt and no healthy member is available to rebuild from. 1 if so, 0"
            + " otherwise."
    );
}
