using Store.Api.Auth;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Rpc.Security;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags that belong to no group. Most set one option, independently of all other flags.</summary>
static class GeneralFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Number("snapshot-catchup-entries", "5000", "Entries kept in the log for slow followers.")
            .Sets((options, flag) => options with { SnapshotCatchUpEntries = flag.InRange(0, int.MaxValue) }),
        Number("quota-backend-bytes", "0", "Quota for live bytes; 0 is 2 GiB, negative is no quota.")
            .Sets((options, flag) => options with { QuotaBytes = Quota(flag.Number) }),
        Number("max-txn-ops", "128", "Operations in one transaction.")
            .Sets((options, flag) => options with { TxnOperationsMax = flag.InRange(1, int.MaxValue) }),
        Number("max-concurrent-streams", "10000", "Streams of one client connection.")
            .Sets((options, flag) => options with { StreamsPerConnectionMax = StreamLimit(flag.Number) }),
        Duration("grpc-keepalive-interval", "2h0m0s", "Silence after which the server pings a client."),
        Duration("grpc-keepalive-timeout", "20s", "Time for a client to answer a ping."),
        Boolean("socket-reuse-port", "false", "Set SO_REUSEPORT, so that processes can share the ports.")
            .Sets((options, flag) => options with { ReusesPorts = flag.Boolean }),
        Boolean("socket-reuse-address", "false", "Bind while the address is in TIME_WAIT (always so here)."),
        Boolean("strict-reconfig-check", "true", "Refuse membership changes that would cost the quorum.")
            .Sets((options, flag) => options with { StrictReconfigCheck = flag.Boolean }),
        Number("max-learners", "1", "Learners allowed at a time.")
            .Sets((options, flag) => options with { LearnersMax = flag.InRange(1, 1000) }),
        Boolean(
                "enable-pprof",
                "false",
                "Serve threads and running requests at /debug/ of the client URLs; `store debug` needs no flag."
            )
            .Sets((options, flag) => options with { ServesProfiles = flag.Boolean }),
        Duration("warning-apply-duration", "100ms", "Log applies and range reads that take longer.")
            .Sets((options, flag) => options with { SlowApply = flag.Duration }),
        Duration("warning-unary-request-duration", "300ms", "Log requests that take longer, with their steps."),
        Text("metrics", "basic", "'basic' or 'extensive'; histograms of requests are always there."),
        Duration(
                "experimental-wait-cluster-ready-timeout",
                "5s",
                "How long to wait for the cluster before clients are let in."
            )
            .Sets((options, flag) => options with { ClusterReadyTimeout = flag.TimerPeriod() }),
        Duration("watch-progress-notify-interval", "10m0s", "Interval of progress notifications to idle watchers.")
            .Sets((options, flag) => options with { WatchProgressInterval = ProgressInterval(flag) }),
        Text(
            "feature-gates",
            "",
            "name=true,...; InitialCorruptCheck, CompactHashCheck and SetMemberLocalAddr mean something here."
        ),
        Boolean("unsafe-no-fsync", "false", "Never sync the log. A crash of the machine loses acknowledged writes.")
            .Sets((options, flag) => options with { UnsafeNoSync = flag.Boolean }),
        Boolean(
                "force-new-cluster",
                "false",
                "Unsafe, for a quorum lost for good: remove all other members at the start. Take the flag away"
                    + " again afterwards."
            )
            .Sets((options, flag) => options with { ForceNewCluster = flag.Boolean }),
        Text("config-file", "", "Read everything from this YAML file; other flags then do not count."),
        Text(
            "proxy",
            "off",
            "The proxy of v2 (etcd 3.5).",
            "the proxy of v2, which is gone from etcd 3.6: start a member, or a proxy of your own"
        ),
        Boolean(
                PeerSecurityCheck.Flag,
                "false",
                "Ours: allow authentication without peer certificates; only for isolated peer ports."
            )
            .Sets((options, flag) => options with { AllowsOpenPeers = flag.Boolean }),
        Text(
                PeerUrlRewriter.Flag,
                "",
                "Ours: Kubernetes namespace of all members, for data that were brought there from another one."
            )
            .Sets((options, flag) => options with { PeerNamespace = flag.Text }),
        Boolean(
            AuthRequirement.Flag,
            "false",
            "Ours: reject clients until authentication is enabled, and reject requests to disable it."
        ),
        Text(
            AuthRequirement.PasswordFlag,
            "",
            "Ours: with --require-auth, serve calls with this value in their gRPC metadata, to create the first users."
        ),
        Number("bcrypt-cost", "10", "Cost of password hashes (bcrypt), 4 to 31.")
            .Sets((options, flag) => options with { BcryptCost = BcryptCost(flag) }),
        Boolean("version", "false", "Print the versions and exit."),
        Boolean("help", "false", "Print this text and exit."),
    ];

    static long Quota(long given) => given == 0 ? NodeOptions.QuotaDefaultBytes : given;

    static int StreamLimit(long given) =>
        given > 0 ? (int)Math.Min(given, int.MaxValue) : ServerOptions.StreamsPerConnectionDefault;

    /// <summary>As in etcd, an invalid cost selects the default.</summary>
    static int BcryptCost(FlagValue flag)
    {
        if (flag.Number is >= 4 and <= 31)
            return (int)flag.Number;
        flag.Notice($"is not between 4 and 31; {flag.Default.Text} is used");
        return (int)flag.Default.Number;
    }

    /// <summary>As in etcd, zero selects the default, and a very short interval is raised.</summary>
    static TimeSpan ProgressInterval(FlagValue flag)
    {
        var least = TimeSpan.FromMilliseconds(100);
        return flag.Duration <= TimeSpan.Zero ? flag.Default.Duration
            : flag.Duration < least ? flag.AtLeast(least)
            : flag.TimerPeriod();
    }
}
