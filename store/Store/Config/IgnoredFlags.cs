using static Store.Config.Flag;

namespace Store.Config;

/// <summary>
/// Flags of etcd 3.5 to 3.8 that are taken and change nothing, each with the reason: manifests and scripts pass them.
/// </summary>
static class IgnoredFlags
{
    const string NoBbolt = "There is no bbolt.",
        OwnPace = "Compaction paces itself.",
        OldDiscovery = "A discovery takes as long as its requests may.",
        OldProxy = "For the proxy of v2.";

    public static readonly IReadOnlyList<Flag> All =
    [
        Number("snapshot-count", "10000", "The log is cut by what members may need."),
        Number("max-snapshots", "5", "Snapshots are kept only while they are sent."),
        Number("max-wals", "5", "The log keeps what members may need."),
        Boolean("initial-election-tick-advance", "true", "The first election is not hastened."),
        Boolean("pre-vote", "true", "Pre-vote is always on."),
        Duration("raft-read-timeout", "5s", "A connection between members that answers no ping for 5s is dead."),
        Duration("raft-write-timeout", "5s", "A connection between members that answers no ping for 5s is dead."),
        Duration("downgrade-check-time", "5s", "A downgrade ends when the last member has come up."),
        Duration("backend-batch-interval", "0s", "Batches follow the disk."),
        Number("backend-batch-limit", "0", "Batches follow the disk."),
        Text("backend-bbolt-freelist-type", "map", NoBbolt),
        Number("bootstrap-defrag-threshold-megabytes", "0", "There is nothing to defragment at a start."),
        Boolean(
            "memory-mlock",
            "false",
            "Keys and new values are memory of the process; there is no mapped file to lock."
        ),
        Boolean("experimental-txn-mode-write-with-shared-buffer", "true", NoBbolt),
        Boolean("experimental-stop-grpc-service-on-defrag", "false", "Defragmenting stops nothing."),
        Boolean("experimental-enable-lease-checkpoint", "false", "What is left of a lease is always kept."),
        Boolean("experimental-enable-lease-checkpoint-persist", "false", "What is left of a lease is always kept."),
        Number("compaction-batch-limit", "1000", OwnPace),
        Duration("compaction-sleep-interval", "10ms", OwnPace),
        Duration("grpc-keepalive-min-time", "5s", "Pings are answered at any rate."),
        Text("logger", "zap", "Logs are JSON lines in zap's form."),
        Duration("discovery-dial-timeout", "2s", OldDiscovery),
        Duration("discovery-keepalive-time", "2s", OldDiscovery),
        Duration("discovery-keepalive-timeout", "6s", OldDiscovery),
        Text("discovery-fallback", "exit", "A member whose discovery fails ends."),
        Text("v2-deprecation", "write-only", "There is no data of v2."),
        Boolean("enable-v2", "false", "There is no API of v2."),
        Text("experimental-enable-v2v3", "", "There is no API of v2."),
        Number("proxy-dial-timeout", "1000", OldProxy),
        Number("proxy-failure-wait", "5000", OldProxy),
        Number("proxy-read-timeout", "0", OldProxy),
        Number("proxy-refresh-interval", "30000", OldProxy),
        Number("proxy-write-timeout", "5000", OldProxy),
    ];
}
