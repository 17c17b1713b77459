using System.Collections.Concurrent;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Node.Maintenance;
using Store.Node.Memory;
using Store.Node.Versioning;
using Store.State.Quotas;
using Store.Telemetry.Metrics;

namespace Store.Node;

/// <summary>Registers the gauges that are read from the member's state on each scrape.</summary>
public static class ReplicaMetrics
{
    public static void Observe(NodeOptions options, MemberIdentity identity, INode loop, Func<StoreSize> size)
    {
        var id = identity.MemberId.ToString();
        MetricRegistry.Gauge(
            "etcd_server_has_leader",
            "Whether or not a leader exists. 1 is existence, 0 is not.",
            () => loop.HasLeader ? 1 : 0
        );
        MetricRegistry.Gauge(
            "etcd_server_is_leader",
            "Whether or not this member is a leader. 1 if is, 0 otherwise.",
            () => loop.IsLeader ? 1 : 0
        );
        MetricRegistry.Gauge(
            "storecluster_replica_loop_stalled_seconds",
            "Time in whole seconds for which the consensus and apply thread has been blocked. 0 while it is idle or"
                + " making progress.",
            () => (long)loop.Stalled.TotalSeconds
        );
        MetricRegistry.Gauge(
            "etcd_server_is_learner",
            "Whether or not this member is a learner. 1 if is, 0 otherwise.",
            () => loop.IsLearner ? 1 : 0
        );
        MetricRegistry.Gauge(
            "storecluster_log_recovery_phase",
            "Phase of recovery from lost log entries. 0 if not recovering, 1 while waiting for a quorum, 2 while"
                + " catching up.",
            () => (long)loop.Status.Recovery
        );
        MetricRegistry.Gauge(
            "etcd_server_proposals_committed_total",
            "The total number of consensus proposals committed.",
            () => loop.Status.Commit.Value
        );
        MetricRegistry.Gauge(
            "etcd_server_proposals_applied_total",
            "The total number of consensus proposals applied.",
            () => loop.View.Applied.Value
        );
        MetricRegistry.Gauge("storecluster_memory_budget_bytes", "Total memory budget of the member in bytes.", () =>
            options.Memory.Bytes
        );
        MetricRegistry.Gauge(
            "storecluster_memory_state_bytes",
            "Estimated memory in bytes used by the key index, leases, users and roles.",
            () => loop.View.ResidentBytes
        );
        MetricRegistry.Gauge(
            "storecluster_memory_state_limit_bytes",
            "Limit for storecluster_memory_state_bytes, set by the member with the smallest budget. New keys are"
                + " rejected when usage reaches 87.5% of this limit.",
            () => loop.View.Limits.StateBytes
        );
        MetricRegistry.Gauge(
            "storecluster_memory_state_full",
            "1 while new keys are rejected because of the state limit, 0 otherwise.",
            () => StatePressure.IsFull(loop.View) ? 1 : 0
        );
        MetricRegistry.Gauge(
            "storecluster_memory_budget_needed_bytes",
            "Smallest memory budget in bytes whose state limit the current state fills to at most 70%.",
            () => MemoryBudget.For(loop.View).Bytes
        );
        MetricRegistry.Gauge("etcd_server_quota_backend_bytes", "Current backend storage quota size in bytes.", () =>
            options.QuotaBytes
        );
        MetricRegistry.Gauge(
            "etcd_mvcc_db_total_size_in_bytes",
            "Total size of the underlying database physically allocated in bytes, excluding retained history.",
            () => size().AllocatedBytes
        );
        MetricRegistry.Gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "Total size of the underlying database logically in use in bytes.",
            () => size().InUseBytes
        );
        MetricRegistry.Gauge(
            "etcd_mvcc_db_open_read_transactions",
            "The number of currently open read transactions",
            () => 0
        );
        MetricRegistry.Gauge("etcd_debugging_mvcc_current_revision", "The current revision of store.", () =>
            loop.View.Revision.Value
        );
        MetricRegistry.Gauge(
            "etcd_debugging_mvcc_compact_revision",
            "The revision of the last compaction in store.",
            () => loop.View.Compacted.Value
        );
        ObserveHistory(options, loop);
        MetricRegistry.Gauge("etcd_debugging_mvcc_keys_total", "Total number of keys.", () => loop.View.KeyCount);
        MetricRegistry.Gauge(
            "etcd_debugging_mvcc_total_put_size_in_bytes",
            "The total size of put kv pairs seen by this member.",
            () => loop.View.TotalPutBytes
        );
        MetricRegistry.Gauge("etcd_debugging_auth_revision", "The current revision of auth store.", () =>
            loop.View.Auth.Revision
        );
        Constant(
            "etcd_server_id",
            "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
            ("server_id", id)
        );
        Constant(
            "etcd_server_version",
            "Which version is running. 1 for 'server_version' label with current version.",
            ("server_version", ServerVersion.Etcd)
        );
        Constant(
            "etcd_server_go_version",
            "Which Go version server is running with. 1 for 'server_go_version' label with current version.",
            ("server_go_version", $"dotnet{Environment.Version}")
        );
        Constant(
            "storecluster_build_info",
            "StoreCluster build information. Always 1, with the version in the 'version' label.",
            ("version", ServerVersion.Product)
        );
        MetricRegistry.Gauge("storecluster_feature_level", "The feature level of the cluster.", () =>
            loop.View.Cluster.FeatureLevel
        );
        MetricRegistry.Gauge(
            "storecluster_available_feature_level",
            "The highest feature level that all members support. It is higher while an upgrade is not finalized.",
            () => loop.View.Cluster.AvailableLevel
        );

        MetricRegistry.Add(
            "etcd_cluster_version",
            "gauge",
            "Which version is running. 1 for 'cluster_version' label with current cluster version",
            () => ClusterVersion(loop)
        );
        var alarms = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        MetricRegistry.Add(
            "etcd_debugging_server_alarms",
            "gauge",
            "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type'"
                + " label with type of this alarm",
            () => Alarms(loop, alarms)
        );
        MetricRegistry.Add("etcd_network_known_peers", "gauge", "The current number of known peers.", () =>
            KnownPeers(loop, id)
        );
    }

    static void ObserveHistory(NodeOptions options, INode loop)
    {
        MetricRegistry.Gauge(
            "storecluster_history_retention_seconds",
            "The value of --history-retention in seconds.",
            () => options.HistoryRetention.TotalSeconds
        );
        MetricRegistry.Gauge(
            "storecluster_history_retained_bytes",
            "Estimated size in bytes of the history that counts toward --history-retention-bytes.",
            () => RetentionPolicy.RetainedBytes(loop.View)
        );
        MetricRegistry.Add(
            "storecluster_history_window_seconds",
            "gauge",
            "Age in seconds of the oldest readable revision of the keys outside all tenants. Absent until history has"
                + " been removed.",
            () => HistoryWindow.SecondsOf(loop.View.HistoryFloors.At([]), loop) is { } seconds ? [new("", seconds)] : []
        );
    }

    static void Constant(string name, string help, params (string, string)[] labels) =>
        MetricRegistry.Add(name, "gauge", help, () => [new(Labels.Format(labels), 1)]);

    static IEnumerable<Sample> ClusterVersion(INode loop) =>
        loop.View.Cluster.EtcdVersion is { Length: > 0 } version
            ? [new(Labels.Format(("cluster_version", version[..version.LastIndexOf('.')])), 1)]
            : [];

    /// <summary>Returns one metric sample per alarm.</summary>
    /// <param name="reported">
    /// The labels of every alarm reported so far. As in etcd, a cleared alarm continues to be reported with the value
    /// 0.
    /// </param>
    static IEnumerable<Sample> Alarms(INode loop, ConcurrentDictionary<string, bool> reported)
    {
        var raised = loop
            .View.Cluster.Alarms.Select(alarm =>
                Labels.Format(
                    ("server_id", alarm.MemberID.ToString("x")),
                    ("alarm_type", alarm.Alarm.ToString().ToUpperInvariant())
                )
            )
            .ToHashSet(StringComparer.Ordinal);
        foreach (var labels in raised)
            reported.TryAdd(labels, true);
        return reported.Keys.Select(labels => new Sample(labels, raised.Contains(labels) ? 1 : 0));
    }

    static IEnumerable<Sample> KnownPeers(INode loop, string local) =>
        loop
            .View.Cluster.Members.Keys.Select(id => id.ToString())
            .Select(id => new Sample(Labels.Format(("Local", local), ("Remote", id)), 1));
}
