using Store.Api.Auth;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Rpc.Security;
using Store.State.Mvcc;
using Store.State.StateMachines;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>
/// Defines the flags that do not belong to another group. Most set a single option independently of other flags.
/// </summary>
static class GeneralFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Number(
                "snapshot-catchup-entries",
                "5000",
                "Number of Raft log entries retained in memory so that slow followers can catch up."
            )
            .WithApply((options, flag) => options with { SnapshotCatchUpEntries = flag.InRange(0, int.MaxValue) }),
        Size(
                "snapshot-catchup-bytes",
                "4GiB",
                "Maximum size of the WAL segments retained on disk for members that are further behind. They take at"
                    + " most half of the free space. With 0, such members receive a snapshot."
            )
            .WithApply((options, flag) => options with { SnapshotCatchUpBytes = flag.Size }),
        Number(
                "quota-backend-bytes",
                "0",
                "Storage quota in bytes, applied to live data. 0 selects the default of 2 GiB, and a negative value"
                    + " disables the quota."
            )
            .WithApply((options, flag) => options with { QuotaBytes = Quota(flag.Number) }),
        Number("max-txn-ops", "128", "Maximum number of operations in a transaction.")
            .WithApply((options, flag) => options with { MaxTxnOperations = flag.InRange(1, int.MaxValue) }),
        Number("max-concurrent-streams", "10000", "Maximum number of concurrent streams per client connection.")
            .WithApply((options, flag) => options with { MaxStreamsPerConnection = StreamLimit(flag.Number) }),
        Duration(
            "grpc-keepalive-interval",
            "2h0m0s",
            "Idle time after which the server sends a keepalive ping to a client."
        ),
        Duration("grpc-keepalive-timeout", "20s", "Timeout for a client to respond to a keepalive ping."),
        Boolean(
                "socket-reuse-port",
                "false",
                "Set SO_REUSEPORT on listeners so that multiple processes can bind to the same port."
            )
            .WithApply((options, flag) => options with { ReusesPorts = flag.Boolean }),
        Boolean(
            "socket-reuse-address",
            "false",
            "Allow binding to an address in the TIME_WAIT state. This is always enabled."
        ),
        Boolean("strict-reconfig-check", "true", "Reject membership changes that would cause quorum loss.")
            .WithApply((options, flag) => options with { StrictReconfigCheck = flag.Boolean }),
        Duration(
                "auto-finalize-after",
                "0s",
                "Finalize an upgrade once all members have run the new version for this long. With 0s, an upgrade can"
                    + " be rolled back until 'store upgrade finalize' is run. (StoreCluster only)"
            )
            .WithApply(
                (options, flag) =>
                    options with
                    {
                        AutoFinalizeAfter = flag.Duration > TimeSpan.Zero ? flag.Duration : null,
                    }
            ),
        Number("max-learners", "1", "Maximum number of learners in the cluster.")
            .WithApply((options, flag) => options with { MaxLearners = flag.InRange(1, 1000) }),
        Boolean(
                "enable-pprof",
                "false",
                "Serve diagnostics for threads and in-flight requests at /debug/ on the client URLs. `store debug`"
                    + " works without this flag."
            )
            .WithApply((options, flag) => options with { ServesProfiles = flag.Boolean }),
        Duration(
                "warning-apply-duration",
                "100ms",
                "Log a warning if applying an entry or reading a range takes longer than this duration."
            )
            .WithApply((options, flag) => options with { SlowApplyThreshold = flag.Duration }),
        Duration(
            "warning-unary-request-duration",
            "300ms",
            "Log a warning with a step-by-step trace for requests that take longer than this duration."
        ),
        Text(
            "metrics",
            "basic",
            "Level of detail for metrics: 'basic' or 'extensive'. Request histograms are always exported."
        ),
        Duration(
                "experimental-wait-cluster-ready-timeout",
                "5s",
                "Time without progress after which a member that has not caught up accepts clients."
            )
            .WithApply((options, flag) => options with { ClusterReadyTimeout = flag.TimerPeriod() }),
        Duration("watch-progress-notify-interval", "10m0s", "Interval between progress notifications to idle watchers.")
            .WithApply((options, flag) => options with { WatchProgressInterval = ProgressInterval(flag) }),
        Text(
            "feature-gates",
            "",
            "Comma-separated list of feature gates, each as name=true or name=false. Only InitialCorruptCheck,"
                + " CompactHashCheck and SetMemberLocalAddr have an effect."
        ),
        Boolean(
                "unsafe-no-fsync",
                "false",
                "Disable fsync of the WAL (unsafe). A machine crash can lose acknowledged writes."
            )
            .WithApply((options, flag) => options with { UnsafeNoSync = flag.Boolean }),
        Boolean(
                "force-new-cluster",
                "false",
                "Remove all other members at startup to recover from permanent quorum loss (unsafe), and raise the"
                    + " revision so that watchers resync. Remove this flag afterward."
            )
            .WithApply((options, flag) => options with { ForceNewCluster = flag.Boolean }),
        Number(
                "revision-floor",
                "0",
                "Raise the revision above this one before serving, so that watchers resync after a return to older"
                    + " disks. Set the same value on all members. (StoreCluster only)"
            )
            .WithApply((options, flag) => options with { RevisionFloor = RevisionFloor(flag) }),
        Text(
                "skip-entries",
                "",
                "Comma-separated log entries to ignore because applying them stops every member, as INDEX:CHECKSUM"
                    + " (unsafe). Set the same value on all members. (StoreCluster only)"
            )
            .WithApply(
                (options, flag) =>
                    options with
                    {
                        SkippedEntries =
                        [
                            .. flag.List.Select(text =>
                                EntryFingerprint.TryParse(text)
                                ?? throw flag.MustBe(
                                    $"a list of entries as the member logs them (INDEX:CHECKSUM), not '{text}'"
                                )
                            ),
                        ],
                    }
            ),
        Text("config-file", "", "Path to a YAML configuration file. If set, all other flags are ignored."),
        Text(
            "proxy",
            "off",
            "Mode of the v2 proxy (etcd 3.5).",
            "the v2 proxy was removed in etcd 3.6; run a member or a separate proxy instead"
        ),
        Boolean(
                PeerSecurityCheck.Flag,
                "false",
                "Allow authentication to be enabled without peer certificates. Use only if the peer ports are isolated."
                    + " (StoreCluster only)"
            )
            .WithApply((options, flag) => options with { AllowsUnauthenticatedPeers = flag.Boolean }),
        Text(
                PeerUrlRewriter.Flag,
                "",
                "Kubernetes namespace to substitute in all peer URLs. Use this flag if the data was copied from another"
                    + " namespace. (StoreCluster only)"
            )
            .WithApply((options, flag) => options with { PeerNamespace = flag.Text }),
        Boolean(
            AuthRequirement.Flag,
            "false",
            "Reject clients until authentication is enabled, and reject requests to disable it. (StoreCluster only)"
        ),
        Text(
            AuthRequirement.PasswordFlag,
            "",
            "Password for creating the first users when --require-auth is set. Requests that include it in their gRPC"
                + " metadata are accepted before authentication is enabled. Afterward, this member also accepts it as"
                + " the password of root. (StoreCluster only)"
        ),
        Number("bcrypt-cost", "10", "Cost factor for bcrypt password hashes, from 4 to 31.")
            .WithApply((options, flag) => options with { BcryptCost = BcryptCost(flag) }),
        Boolean("version", "false", "Print version information and exit."),
        Boolean("help", "false", "Show this help and exit."),
    ];

    static long Quota(long specified) => specified == 0 ? NodeOptions.DefaultQuotaBytes : specified;

    static int StreamLimit(long specified) =>
        specified > 0 ? (int)Math.Min(specified, int.MaxValue) : ServerOptions.DefaultStreamsPerConnection;

    /// <summary>Returns the bcrypt cost. As in etcd, an invalid cost selects the default.</summary>
    static int BcryptCost(FlagValue flag)
    {
        if (flag.Number is >= 4 and <= 31)
            return (int)flag.Number;
        flag.Notice($"is not between 4 and 31; using {flag.Default.Text}");
        return (int)flag.Default.Number;
    }

    /// <summary>
    /// Returns the watch progress notification interval. As in etcd, zero selects the default, and a very short
    /// interval is raised to the minimum.
    /// </summary>
    static TimeSpan ProgressInterval(FlagValue flag)
    {
        var minimum = TimeSpan.FromMilliseconds(100);
        return flag.Duration <= TimeSpan.Zero ? flag.Default.Duration
            : flag.Duration < minimum ? flag.AtLeast(minimum)
            : flag.TimerPeriod();
    }

    static long RevisionFloor(FlagValue flag)
    {
        const long highest = RevisionLimits.MaxTarget / 2;
        return flag.Number is >= 0 and <= highest ? flag.Number : throw flag.MustBe($"between 0 and {highest}");
    }
}
