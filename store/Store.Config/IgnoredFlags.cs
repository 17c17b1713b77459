using static Store.Config.Flag;

namespace Store.Config;

/// <summary>
/// Lists the flags of etcd 3.5 to 3.8 that are accepted but have no effect, so that existing manifests and scripts keep
/// working. The help text of each flag explains why it is ignored.
/// </summary>
static class IgnoredFlags
{
    const string NoBbolt = "StoreCluster does not use bbolt.",
        AutoThrottled = "Compaction is throttled automatically.",
        RequestTimeoutOnly = "Discovery is limited only by the request timeout.",
        NoV2Proxy = "The v2 proxy is not supported.";

    public static readonly IReadOnlyList<Flag> All =
    [
        Number(
            "snapshot-count",
            "10000",
            "The Raft log is truncated automatically when members no longer need the entries."
        ),
        Number("max-snapshots", "5", "Snapshots are kept only while they are being sent."),
        Number("max-wals", "5", "WAL segments are kept as long as members may need them."),
        Boolean("initial-election-tick-advance", "true", "The first election timeout is never shortened."),
        Boolean("pre-vote", "true", "Pre-vote is always enabled."),
        Duration("raft-read-timeout", "5s", "A peer connection is closed if a ping gets no response for 5s."),
        Duration("raft-write-timeout", "5s", "A peer connection is closed if a ping gets no response for 5s."),
        Duration("downgrade-check-time", "5s", "A downgrade completes when the last member has restarted."),
        Duration("backend-batch-interval", "0s", "Write batching adapts to the speed of the disk."),
        Number("backend-batch-limit", "0", "Write batching adapts to the speed of the disk."),
        Text("backend-bbolt-freelist-type", "map", NoBbolt),
        Number("bootstrap-defrag-threshold-megabytes", "0", "Defragmentation at startup is not needed."),
        Boolean(
            "memory-mlock",
            "false",
            "Keys and recent values are in process memory, so there is no memory-mapped file to lock."
        ),
        Boolean("experimental-txn-mode-write-with-shared-buffer", "true", NoBbolt),
        Boolean("experimental-stop-grpc-service-on-defrag", "false", "Defragmentation does not block requests."),
        Boolean("experimental-enable-lease-checkpoint", "false", "The remaining TTL of a lease is always preserved."),
        Boolean(
            "experimental-enable-lease-checkpoint-persist",
            "false",
            "The remaining TTL of a lease is always preserved."
        ),
        Number("compaction-batch-limit", "1000", AutoThrottled),
        Duration("compaction-sleep-interval", "10ms", AutoThrottled),
        Duration("grpc-keepalive-min-time", "5s", "Keepalive pings are not rate limited."),
        Text("logger", "zap", "Logs are always written in zap's JSON format."),
        Duration("discovery-dial-timeout", "2s", RequestTimeoutOnly),
        Duration("discovery-keepalive-time", "2s", RequestTimeoutOnly),
        Duration("discovery-keepalive-timeout", "6s", RequestTimeoutOnly),
        Text("discovery-fallback", "exit", "A member always exits if discovery fails."),
        Text("v2-deprecation", "write-only", "StoreCluster has no v2 data."),
        Boolean("enable-v2", "false", "The v2 API is not supported."),
        Text("experimental-enable-v2v3", "", "The v2 API is not supported."),
        Number("proxy-dial-timeout", "1000", NoV2Proxy),
        Number("proxy-failure-wait", "5000", NoV2Proxy),
        Number("proxy-read-timeout", "0", NoV2Proxy),
        Number("proxy-refresh-interval", "30000", NoV2Proxy),
        Number("proxy-write-timeout", "5000", NoV2Proxy),
    ];
}
