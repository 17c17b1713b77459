namespace Store.Server;

/// <summary>
/// What the parts of this process measure, under etcd's names. Static, as there is one member in a process. Every
/// series without labels is there from the start, at zero, as
/// in etcd: alerts compare with zero.
/// </summary>
public static class StoreMetrics
{
    internal static readonly MetricRegistry Table = new();

    static readonly double[] DiskBuckets = Exponential(0.001, 2, 14);

    public static readonly Histogram WalFsyncSeconds = Histogram(
        "etcd_disk_wal_fsync_duration_seconds",
        "The latency distributions of fsync called by WAL.",
        DiskBuckets
    );

    public static readonly Counter StateCorrupt = Gauge(
        "storecluster_state_corrupt",
        "1 while the state of this member is corrupt, has diverged or is being rebuilt."
    );

    public static readonly Counter StateUnrepairable = Gauge(
        "storecluster_state_unrepairable",
        "1 while the state of this member is corrupt and no healthy member is available to rebuild it from."
    );

    public static readonly Counter CorruptionsDetected = Counter(
        "storecluster_corruptions_detected_total",
        "Total number of corrupt states and of repaired files that this member has detected."
    );

    public static readonly Counter ScrubbedBytes = Counter(
        "storecluster_scrub_read_bytes_total",
        "Total number of bytes that the scrubber has verified."
    );

    public static readonly Counter ScrubPasses = Counter(
        "storecluster_scrub_passes_total",
        "Total number of completed scrubber passes."
    );

    public static readonly Counter ScrubFailures = Counter(
        "storecluster_scrub_failures_total",
        "Total number of scrubber passes that could not check or repair a file."
    );

    public static readonly Histogram WalWriteSeconds = Histogram(
        "etcd_disk_wal_write_duration_seconds",
        "The latency distributions of write called by WAL.",
        DiskBuckets
    );

    public static readonly Histogram BackendCommitSeconds = Histogram(
        "etcd_disk_backend_commit_duration_seconds",
        "The latency distributions of commit called by backend.",
        DiskBuckets
    );

    public static readonly Histogram BackendSnapshotSeconds = Histogram(
        "etcd_disk_backend_snapshot_duration_seconds",
        "The latency distribution of backend snapshots.",
        Exponential(0.01, 2, 17)
    );

    /// <summary>Tag: To, the peer's id in hexadecimal.</summary>
    public static readonly LabeledHistogram PeerRoundTripSeconds = LabelledHistogram(
        "etcd_network_peer_round_trip_time_seconds",
        "Round-Trip-Time histogram between peers",
        Exponential(0.0001, 2, 16)
    );

    /// <summary>Labels: op, success, version. See <see cref="ApplyTimes"/>.</summary>
    public static readonly LabeledHistogram ApplySeconds = LabelledHistogram(
        "etcd_server_apply_duration_seconds",
        "The latency distributions of v2 apply called by backend.",
        Exponential(0.0001, 2, 20)
    );

    /// <summary>Labels: type, success.</summary>
    public static readonly LabeledHistogram RequestSeconds = LabelledHistogram(
        "etcd_server_request_duration_seconds",
        "How long requests took to be answered, by kind.",
        Exponential(0.0001, 2, 20)
    );

    public static readonly Histogram CompactionMilliseconds = Histogram(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
        "Bucketed histogram of db compaction total duration.",
        Exponential(100, 2, 14)
    );

    public static readonly Histogram CompactionPauseMilliseconds = Histogram(
        "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
        "Bucketed histogram of db compaction pause duration.",
        Exponential(1, 2, 13)
    );

    public static readonly Histogram DefragSeconds = Histogram(
        "etcd_disk_backend_defrag_duration_seconds",
        "The latency distribution of backend defragmentation.",
        Exponential(.1, 2, 13)
    );

    /// <summary>etcd makes its state durable by a snapshot, the store by a flush of its engine.</summary>
    public static readonly Histogram SnapshotFsyncSeconds = Histogram(
        "etcd_snap_fsync_duration_seconds",
        "The latency distributions of fsync called by snap.",
        DiskBuckets
    );

    public static readonly Histogram SnapshotSaveSeconds = Histogram(
        "etcd_snap_db_save_total_duration_seconds",
        "The total latency distributions of v3 snapshot save",
        Exponential(0.1, 2, 10)
    );

    public static readonly Histogram HashRevisionSeconds = Histogram(
        "etcd_mvcc_hash_rev_duration_seconds",
        "The latency distribution of storage hash by revision operation.",
        Exponential(0.01, 2, 15)
    );

    public static readonly Histogram HashSeconds = Histogram(
        "etcd_mvcc_hash_duration_seconds",
        "The latency distribution of storage hash operation.",
        Exponential(0.01, 2, 15)
    );

    public static readonly Histogram LeaseTtlSeconds = Histogram(
        "etcd_debugging_lease_ttl_total",
        "Bucketed histogram of lease TTLs.",
        Exponential(1, 2, 24)
    );

    public static readonly Counter WalWriteBytes = Gauge(
        "etcd_disk_wal_write_bytes_total",
        "Total number of bytes written in WAL."
    );
    public static readonly Counter LeaderChanges = Counter(
        "etcd_server_leader_changes_seen_total",
        "The number of leader changes seen."
    );
    public static readonly Counter ProposalsFailed = Counter(
        "etcd_server_proposals_failed_total",
        "The total number of failed proposals seen."
    );
    public static readonly Counter ProposalsPending = Gauge(
        "etcd_server_proposals_pending",
        "The current number of pending proposals to commit."
    );
    public static readonly Counter HeartbeatSendFailures = Counter(
        "etcd_server_heartbeat_send_failures_total",
        "The total number of leader heartbeat send failures (likely overloaded from slow disk)."
    );
    public static readonly Counter SlowApplies = Counter(
        "etcd_server_slow_apply_total",
        "The total number of slow apply requests (likely overloaded from slow disk)."
    );
    public static readonly Counter SlowReadIndexes = Counter(
        "etcd_server_slow_read_indexes_total",
        "The total number of pending read indexes not in sync with leader's or timed out read index requests."
    );
    public static readonly Counter ReadIndexesFailed = Counter(
        "etcd_server_read_indexes_failed_total",
        "The total number of failed read indexes seen."
    );
    public static readonly Counter LearnerPromotions = Counter(
        "etcd_server_learner_promote_successes",
        "The total number of successful learner promotions while this member is leader."
    );

    /// <summary>Tag: Reason, the error's text.</summary>
    public static readonly LabeledCounter LearnerPromotionFailures = LabelledCounter(
        "etcd_server_learner_promote_failures",
        "The total number of failed learner promotions (likely learner not ready) while this member is leader."
    );

    /// <summary>Tags: Type (send or receive), API.</summary>
    public static readonly LabeledCounter StreamFailures = LabelledCounter(
        "etcd_network_server_stream_failures_total",
        "The total number of stream failures from the local server."
    );
    public static readonly Counter ConnectionsEvicted = Counter(
        "storecluster_connections_evicted_total",
        "Total number of connections closed to stay within the connection limit."
    );
    public static readonly Counter WaitingConnections = Gauge(
        "storecluster_connections_waiting",
        "Connections that wait for their TLS handshake or for room within the connection limit."
    );
    public static readonly Counter PeerMessagesRefused = Counter(
        "storecluster_peer_messages_refused_total",
        "What peers have said that no member would say."
    );
    public static readonly Counter LogLinesDropped = Counter(
        "storecluster_log_lines_dropped_total",
        "Total number of log lines dropped because a log output was blocked or failing."
    );
    public static readonly Counter AuditEventsDropped = Counter(
        "storecluster_audit_events_dropped_total",
        "Audit events lost because the file could not be written as fast as they came."
    );
    public static readonly Counter AuditEventsSuppressed = Counter(
        "storecluster_audit_events_suppressed_total",
        "Audit events of unauthenticated or denied calls that were not written because of the rate limit."
    );
    public static readonly Counter SnapshotsApplying = Gauge(
        "etcd_server_snapshot_apply_in_progress_total",
        "1 if the server is applying the incoming snapshot. 0 if none."
    );
    public static readonly Counter HealthSuccesses = Counter(
        "etcd_server_health_success",
        "The total number of successful health checks"
    );
    public static readonly Counter HealthFailures = Counter(
        "etcd_server_health_failures",
        "The total number of failed health checks"
    );
    public static readonly Counter ClientReceivedBytes = Counter(
        "etcd_network_client_grpc_received_bytes_total",
        "The total number of bytes received from grpc clients."
    );
    public static readonly Counter ClientSentBytes = Counter(
        "etcd_network_client_grpc_sent_bytes_total",
        "The total number of bytes sent to grpc clients."
    );
    public static readonly Counter Ranges = Counter(
        "etcd_mvcc_range_total",
        "Total number of ranges seen by this member."
    );
    public static readonly Counter Puts = Counter("etcd_mvcc_put_total", "Total number of puts seen by this member.");
    public static readonly Counter Deletes = Counter(
        "etcd_mvcc_delete_total",
        "Total number of deletes seen by this member."
    );
    public static readonly Counter Txns = Counter("etcd_mvcc_txn_total", "Total number of txns seen by this member.");
    public static readonly Counter LeasesGranted = Counter(
        "etcd_debugging_lease_granted_total",
        "The total number of granted leases."
    );
    public static readonly Counter LeasesRevoked = Counter(
        "etcd_debugging_lease_revoked_total",
        "The total number of revoked leases."
    );
    public static readonly Counter LeasesRenewed = Counter(
        "etcd_debugging_lease_renewed_total",
        "The number of renewed leases seen by the leader."
    );
    public static readonly Counter LeasesExpired = Counter(
        "etcd_debugging_server_lease_expired_total",
        "The total number of expired leases."
    );
    public static readonly Counter Watchers = Gauge("etcd_debugging_mvcc_watcher_total", "Total number of watchers.");
    public static readonly Counter WatchStreams = Gauge(
        "etcd_debugging_mvcc_watch_stream_total",
        "Total number of watch streams."
    );
    public static readonly Counter SlowWatchers = Gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Total number of unsynced slow watchers."
    );
    public static readonly Counter PendingEvents = Gauge(
        "etcd_debugging_mvcc_pending_events_total",
        "Total number of pending events to be sent."
    );
    public static readonly Counter Events = Counter(
        "etcd_debugging_mvcc_events_total",
        "Total number of events sent by this member."
    );

    public static readonly Counter CompactedKeys = Counter(
        "etcd_debugging_mvcc_db_compaction_keys_total",
        "Total number of db keys compacted."
    );
    public static readonly Counter LastCompaction = Gauge(
        "etcd_debugging_mvcc_db_compaction_last",
        "The unix time of the last db compaction. Resets to 0 on start."
    );
    public static readonly Counter DiskSpaceLow = Gauge(
        "storecluster_disk_space_low",
        "1 while the member is down to its reserve of disk space or inodes."
    );
    public static readonly Counter DiskReserveBytes = Gauge(
        "storecluster_disk_reserve_bytes",
        "Disk space that the member currently holds in reserve."
    );
    public static readonly Counter DefragsRunning = Gauge(
        "etcd_disk_defrag_inflight",
        "Whether or not defrag is active on the member. 1 means active, 0 means not."
    );

    /// <summary>Tag: To.</summary>
    public static readonly LabeledCounter PeerSentBytes = LabelledCounter(
        "etcd_network_peer_sent_bytes_total",
        "The total number of bytes sent to peers."
    );

    /// <summary>Tag: From.</summary>
    public static readonly LabeledCounter PeerReceivedBytes = LabelledCounter(
        "etcd_network_peer_received_bytes_total",
        "The total number of bytes received from peers."
    );

    /// <summary>Tag: To.</summary>
    public static readonly LabeledCounter PeerSentFailures = LabelledCounter(
        "etcd_network_peer_sent_failures_total",
        "The total number of send failures from peers."
    );

    /// <summary>Tags: Local, Remote.</summary>
    public static readonly LabeledCounter ActivePeers = LabelledGauge(
        "etcd_network_active_peers",
        "The current number of active peer connections."
    );

    /// <summary>Tags: Remote, blocked.</summary>
    public static readonly LabeledCounter OneWayPeers = LabelledGauge(
        "storecluster_peer_one_way",
        "1 while connections to a peer can be opened in only one direction (blocked: inbound or outbound)."
    );

    /// <summary>Tags: Local, Remote.</summary>
    public static readonly LabeledCounter DisconnectedPeers = LabelledCounter(
        "etcd_network_disconnected_peers_total",
        "The total number of disconnected peers."
    );

    /// <summary>Tag: To.</summary>
    public static readonly LabeledCounter SnapshotsSent = LabelledCounter(
        "etcd_network_snapshot_send_success",
        "Total number of successful snapshot sends"
    );

    /// <summary>Tag: To.</summary>
    public static readonly LabeledCounter SnapshotSendFailures = LabelledCounter(
        "etcd_network_snapshot_send_failures",
        "Total number of snapshot send failures"
    );

    /// <summary>Tag: From.</summary>
    public static readonly LabeledCounter SnapshotsReceived = LabelledCounter(
        "etcd_network_snapshot_receive_success",
        "Total number of successful snapshot receives"
    );

    /// <summary>Tag: From.</summary>
    public static readonly LabeledCounter SnapshotReceiveFailures = LabelledCounter(
        "etcd_network_snapshot_receive_failures",
        "Total number of snapshot receive failures"
    );

    /// <summary>Prometheus' exponential buckets.</summary>
    internal static double[] Exponential(double start, double factor, int count)
    {
        var buckets = new double[count];
        for (var i = 0; i < count; i++, start *= factor)
            buckets[i] = start;
        return buckets;
    }

    internal static Histogram Histogram(string name, string help, double[] bounds)
    {
        var distribution = new Histogram(bounds);
        Table.Add(name, "histogram", help, () => distribution.Samples(""));
        return distribution;
    }

    internal static LabeledHistogram LabelledHistogram(string name, string help, double[] bounds)
    {
        var distributions = new LabeledHistogram(bounds);
        Table.Add(name, "histogram", help, () => distributions.Samples);
        return distributions;
    }

    internal static Counter Counter(string name, string help)
    {
        var tally = new Counter();
        Table.AddCounter(name, help, () => tally.Value);
        return tally;
    }

    internal static LabeledCounter LabelledCounter(string name, string help)
    {
        var tallies = new LabeledCounter();
        Table.Add(name, "counter", help, () => tallies.Samples);
        return tallies;
    }

    static LabeledCounter LabelledGauge(string name, string help)
    {
        var tallies = new LabeledCounter();
        Table.Add(name, "gauge", help, () => tallies.Samples);
        return tallies;
    }

    static Counter Gauge(string name, string help)
    {
        var tally = new Counter();
        Table.AddGauge(name, help, () => tally.Value);
        return tally;
    }
}
