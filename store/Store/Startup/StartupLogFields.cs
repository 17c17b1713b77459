using System.Runtime.InteropServices;
using Store.Config;
using Store.Node.Configuration;
using Store.Node.Versioning;
using Store.Protocol;

namespace Store.Startup;

/// <summary>
/// Builds the fields of etcd's "starting an etcd server" log entry. The fields contain the effective values of the
/// settings that affect storage, replication and serving.
/// </summary>
static class StartupLogFields
{
    public static KeyValuePair<string, object?>[] Create(ServerOptions options, bool isInitialized) =>
        [
            new("etcd-version", ServerVersion.Etcd),
            new("store-version", ServerVersion.Product),
            new("git-sha", ServerVersion.Commit),
            new("go-version", $"dotnet{Environment.Version}"),
            new("go-os", "linux"),
            new("go-arch", RuntimeInformation.ProcessArchitecture == Architecture.X64 ? "amd64" : "arm64"),
            new("max-cpu-set", Environment.ProcessorCount),
            new("max-cpu-available", Environment.ProcessorCount),
            new("member-initialized", isInitialized),
            .. Storage(options),
            .. Cluster(options),
            .. Clients(options),
            .. Checks(options),
            .. Discovery(options),
        ];

    static IEnumerable<KeyValuePair<string, object?>> Storage(ServerOptions options) =>
        [
            new("name", options.Name),
            new("data-dir", options.DataDirectory),
            new("wal-dir", options.WalDirectory ?? ""),
            new("wal-dir-dedicated", options.WalDirectory ?? ""),
            new("member-dir", Path.Combine(options.DataDirectory, "member")),
            new("force-new-cluster", options.ForceNewCluster),
            new("unsafe-no-fsync", options.UnsafeNoSync),
            new("snapshot-catchup-entries", options.SnapshotCatchUpEntries),
            new("quota-backend-bytes", options.QuotaBytes),
            new("memory-budget", options.Memory.Bytes),
            new("auto-compaction-mode", options.AutoCompactionMode.ToString().ToLowerInvariant()),
            new(
                "auto-compaction-retention",
                options.AutoCompactionMode == AutoCompactionMode.Revision
                    ? options.AutoCompactionRevisions.ToString()
                    : GoDuration.Format(options.AutoCompactionPeriod)
            ),
        ];

    static IEnumerable<KeyValuePair<string, object?>> Cluster(ServerOptions options) =>
        [
            new("heartbeat-interval", Milliseconds(options.HeartbeatIntervalMs)),
            new("election-timeout", Milliseconds(options.ElectionTimeoutMs)),
            new("initial-advertise-peer-urls", options.InitialAdvertisePeerUrls),
            new("listen-peer-urls", Texts(options.ListenPeerUrls)),
            new(
                "initial-cluster",
                string.Join(',', options.InitialCluster.SelectMany(m => m.PeerUrls.Select(u => $"{m.Name}={u}")))
            ),
            new("initial-cluster-state", options.InitialClusterState == InitialClusterState.New ? "new" : "existing"),
            new("initial-cluster-token", options.InitialClusterToken),
            new("local-address", options.PeerLocalAddress?.ToString() ?? ""),
            new("max-learners", options.MaxLearners),
            new("strict-reconfig-check", options.StrictReconfigCheck),
        ];

    static IEnumerable<KeyValuePair<string, object?>> Clients(ServerOptions options) =>
        [
            new("advertise-client-urls", options.AdvertiseClientUrls),
            new("listen-client-urls", Texts(options.ListenClientUrls)),
            new("listen-client-http-urls", Texts(options.ListenClientHttpUrls)),
            new("listen-metrics-urls", Texts(options.ListenMetricsUrls)),
            new("cors", options.Http.Origins),
            new("host-whitelist", options.Http.Hosts),
            new("max-request-bytes", options.MaxRequestBytes),
            new("max-txn-ops", options.MaxTxnOperations),
            new("max-concurrent-streams", options.MaxStreamsPerConnection),
            new("watch-progress-notify-interval", GoDuration.Format(options.WatchProgressInterval)),
            new("warning-apply-duration", GoDuration.Format(options.Warnings.Apply)),
            new("warning-unary-request-duration", GoDuration.Format(options.Warnings.Request)),
        ];

    static IEnumerable<KeyValuePair<string, object?>> Checks(ServerOptions options) =>
        [
            new("initial-corrupt-check", options.Integrity.AtStart),
            new("corrupt-check-time-interval", GoDuration.Format(options.Integrity.Interval)),
            new("compact-check-time-interval", GoDuration.Format(options.Integrity.AfterCompactionInterval)),
            new("feature-gates", options.FeatureGates.Select(gate => $"{gate.Name}={(gate.IsOn ? "true" : "false")}")),
        ];

    /// <summary>Returns the discovery fields. The password is never logged.</summary>
    static IEnumerable<KeyValuePair<string, object?>> Discovery(ServerOptions options) =>
        options.Discovery switch
        {
            DiscoveryOptions.Service service =>
            [
                new("discovery-endpoints", Texts(service.Endpoints)),
                new("discovery-token", service.Token),
                new("discovery-user", service.User),
                new("discovery-request-timeout", GoDuration.Format(service.RequestTimeout)),
                new("discovery-cert", service.Tls.CertFile),
                new("discovery-key", service.Tls.KeyFile),
                new("discovery-cacert", service.Tls.CAFile),
                new("discovery-insecure-skip-tls-verify", service.Tls.InsecureSkipVerify),
            ],
            DiscoveryOptions.Srv srv => [new("discovery-srv", srv.Domain), new("discovery-srv-name", srv.ServiceName)],
            _ => [],
        };

    static string Milliseconds(int count) => GoDuration.Format(TimeSpan.FromMilliseconds(count));

    static IEnumerable<string> Texts(IEnumerable<Uri> urls) => urls.Select(url => url.OriginalString);
}
