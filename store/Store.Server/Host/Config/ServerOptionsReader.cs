using System.Collections.Immutable;
using System.Net;
using Store.Protocol;

namespace Store.Server;

/// <summary>Flags to <see cref="ServerOptions"/>: checks every value and every pair of values that must fit.</summary>
static class ServerOptionsReader
{
    const int ElectionTimeoutMaxMs = 50_000;
    const string PeersFlag = "initial-advertise-peer-urls",
        ClientsFlag = "advertise-client-urls";

    /// <summary>Two such requests and an append's other entries fit into one frame between members. etcd takes more,
    /// but advises against more than 10 MiB.</summary>
    const int RequestBytesLimit = FrameBuffer.FrameBytesMax / 2;

    /// <summary>Sums of these stay far from overflowing in every unit that timers count in.</summary>
    static readonly TimeSpan LongestPeriod = TimeSpan.FromDays(3650);
    static readonly TimeSpan ShortestPing = TimeSpan.FromSeconds(1);

    /// <summary>.NET's timers take 49.7 days, and some get a little more than was asked for.</summary>
    static readonly TimeSpan LongestTimer = TimeSpan.FromDays(30);

    public static ServerOptions Read(FlagValues flags)
    {
        if (flags.Has("listen-client-urls") && !flags.Has("advertise-client-urls") && !flags.FromFile)
            throw new ConfigurationException(
                "--advertise-client-urls is required when --listen-client-urls is set explicitly"
            );

        var name = flags.Text("name");
        if (name.Length == 0)
            throw new ConfigurationException("--name must not be empty");
        var (clientTls, peerTls) = (TlsFlags.Clients(flags), TlsFlags.Peers(flags));
        var (clientUrls, peerUrls) = (
            ListenUrls(flags, "listen-client-urls", clientTls, "client"),
            ListenUrls(flags, "listen-peer-urls", peerTls, "peer")
        );
        var host = new Lazy<IPAddress?>(DefaultHost.Find);
        var advertised = Urls(flags, PeersFlag);
        // A list that names localhost means it.
        if (!flags.Text("initial-cluster").Contains(advertised[0], StringComparison.Ordinal))
            advertised = DefaultHost.Advertise(PeersFlag, advertised, peerUrls, host);
        var state = flags.Text("initial-cluster-state") switch
        {
            "new" => InitialClusterState.New,
            "existing" => InitialClusterState.Existing,
            var other => throw new ConfigurationException(
                $"--initial-cluster-state must be 'new' or 'existing', not '{other}'"
            ),
        };
        var (cluster, flaw) = InitialCluster(flags, new(name, advertised), state);

        var (heartbeat, election) = Timings(flags);
        var (mode, period, revisions) = Compaction(flags);
        var quota = flags.Number("quota-backend-bytes");
        var memory = MemoryFlags.Read(flags);
        var options = new ServerOptions
        {
            Name = name,
            DataDirectory = flags.Text("data-dir") is { Length: > 0 } folder ? folder : name + ".etcd",
            WalDirectory = flags.Text("wal-dir") is { Length: > 0 } wal ? wal : null,
            ListenClientUrls = clientUrls,
            AdvertiseClientUrls = DefaultHost.Advertise(ClientsFlag, Urls(flags, ClientsFlag), clientUrls, host),
            ListenPeerUrls = peerUrls,
            InitialAdvertisePeerUrls = advertised,
            ListenClientHttpUrls = ListenUrls(flags, "listen-client-http-urls", clientTls, "client"),
            ListenMetricsUrls = ListenUrls(flags, "listen-metrics-urls", clientTls, "metrics"),
            ClientTls = clientTls,
            PeerTls = peerTls,
            AuthRequirement = flags.Boolean(AuthRequirement.Flag)
                ? new(flags.Text(AuthRequirement.PasswordFlag))
                : null,
            AllowsOpenPeers = flags.Boolean(PeerSecurityCheck.Flag),
            PeerNamespace = flags.Text(PeerUrlRewriter.Flag),
            PeerLocalAddress = NetworkFlags.LocalAddress(flags, advertised),
            ReusesPorts = flags.Boolean("socket-reuse-port"),
            InitialCluster = cluster,
            InitialClusterFlaw = flaw,
            Discovery = DiscoveryFlags.Read(flags),
            InitialClusterState = state,
            InitialClusterToken = flags.Text("initial-cluster-token"),
            HeartbeatIntervalMs = heartbeat,
            ElectionTimeoutMs = election,
            StrictReconfigCheck = flags.Boolean("strict-reconfig-check"),
            LearnersMax = flags.Number("max-learners", 1, 1000),
            SnapshotCatchUpEntries = flags.Number("snapshot-catchup-entries", 0, int.MaxValue),
            QuotaBytes = quota == 0 ? ServerOptions.QuotaDefaultBytes : quota,
            TxnOperationsMax = flags.Number("max-txn-ops", 1, int.MaxValue),
            RequestBytesMax = MemoryFlags.Fitting(RequestBytes(flags), memory),
            StreamsPerConnectionMax = flags.Number("max-concurrent-streams") is > 0 and var streams
                ? (int)Math.Min(streams, int.MaxValue)
                : ServerOptions.StreamsPerConnectionDefault,
            KeepAliveInterval = PingInterval(flags),
            KeepAliveTimeout = Raised(flags, "grpc-keepalive-timeout", ShortestPing),
            WatchProgressInterval = ProgressInterval(flags),
            AutoCompactionMode = mode,
            AutoCompactionPeriod = period,
            AutoCompactionRevisions = revisions,
            FeatureGates = FeatureGates.All(flags),
            Integrity = IntegrityFlags.Read(flags),
            Http = HttpFlags.Read(flags),
            ServesProfiles = flags.Boolean("enable-pprof"),
            Traces = TraceFlags.Read(flags),
            AuthTokens = AuthTokenFlags.Read(flags),
            BcryptCost = BcryptCost(flags),
            UnsafeNoSync = flags.Boolean("unsafe-no-fsync"),
            ForceNewCluster = flags.Boolean("force-new-cluster"),
            Log = LogFlags.Read(flags),
            Audit = AuditFlags.Read(flags),
            SlowApply = flags.Duration("warning-apply-duration"),
            Warnings = new(flags.Duration("warning-apply-duration"), flags.Duration("warning-unary-request-duration")),
            ClusterReadyTimeout = Lowered(flags, "experimental-wait-cluster-ready-timeout"),
            FlowControl = FlowControlFlags.Read(flags),
            Memory = memory,
            ReadResponseBytesMax = MemoryFlags.Answers(flags, memory),
        };
        RequireV2Stage(flags);
        if (flags.Boolean("enable-v2") || flags.Text("experimental-enable-v2v3").Length > 0)
            flags.Notice("--enable-v2: there is no v2 API here, and /v2/ answers 404; clients need the v3 API");
        return options with { DefaultHost = host.IsValueCreated ? host.Value : null, Notices = [.. flags.Notices] };
    }

    /// <summary>The stage changes nothing, but "not-yet" asks for the v2 store, which etcd has rejected since 3.6. As
    /// there, the value in a configuration file is not checked.</summary>
    static void RequireV2Stage(FlagValues flags)
    {
        string[] stages = ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"];
        var stage = flags.Text("v2-deprecation");
        if (!flags.FromFile && !stages.Contains(stage, StringComparer.Ordinal))
            throw new ConfigurationException(
                $"invalid value \"{stage}\" for flag -v2-deprecation: there is no v2 store; remove the flag, or use"
                    + $" one of {string.Join(", ", stages)}"
            );
    }

    internal static string OneOf(FlagValues flags, string name, params ReadOnlySpan<string> allowed)
    {
        var value = flags.Text(name);
        return allowed.Contains(value)
            ? value
            : throw new ConfigurationException($"--{name} must be one of {string.Join(", ", allowed!)}, not '{value}'");
    }

    /// <summary>As in etcd a cost that there is not gives the default.</summary>
    static int BcryptCost(FlagValues flags)
    {
        const int ordinary = 10;
        if (flags.Number("bcrypt-cost") is >= 4 and <= 31 and var cost)
            return (int)cost;
        flags.Notice($"--bcrypt-cost {flags.Text("bcrypt-cost")} is not between 4 and 31; {ordinary} is used");
        return ordinary;
    }

    static int RequestBytes(FlagValues flags)
    {
        const string name = "max-request-bytes";
        if (flags.Number(name) <= RequestBytesLimit)
            return flags.Number(name, 1, RequestBytesLimit);
        flags.Notice($"--{name} {flags.Text(name)} is lowered to {RequestBytesLimit}, the most that there is");
        return RequestBytesLimit;
    }

    static (int HeartbeatMs, int ElectionMs) Timings(FlagValues flags)
    {
        var heartbeat = flags.Number("heartbeat-interval", 1, ElectionTimeoutMaxMs);
        var election = flags.Number("election-timeout", 1, int.MaxValue);
        if (election < 5 * heartbeat)
            throw new ConfigurationException(
                $"--election-timeout[{election}ms] should be at least as 5 times as --heartbeat-interval[{heartbeat}ms]"
            );
        if (election > ElectionTimeoutMaxMs)
            throw new ConfigurationException(
                $"--election-timeout[{election}ms] is too long, and should be set less than {ElectionTimeoutMaxMs}ms"
            );
        return (heartbeat, election);
    }

    /// <summary>As in etcd zero is the default, and what is shorter than watchers can use is raised.</summary>
    static TimeSpan ProgressInterval(FlagValues flags)
    {
        const string name = "watch-progress-notify-interval";
        var least = TimeSpan.FromMilliseconds(100);
        return flags.Duration(name) <= TimeSpan.Zero ? GoDuration.Parse(FlagTable.ByName[name].Default)!.Value
            : flags.Duration(name) < least ? Raised(flags, name, least)
            : Lowered(flags, name);
    }

    /// <summary>Zero of either is off, as in etcd.</summary>
    static TimeSpan PingInterval(FlagValues flags) =>
        flags.Duration("grpc-keepalive-interval") <= TimeSpan.Zero
        || flags.Duration("grpc-keepalive-timeout") <= TimeSpan.Zero
            ? Timeout.InfiniteTimeSpan
            : Raised(flags, "grpc-keepalive-interval", ShortestPing);

    /// <summary>Of a period that a timer gets, or that is added to the time of day.</summary>
    internal static TimeSpan Lowered(FlagValues flags, string name)
    {
        var given = flags.Duration(name);
        if (given <= LongestTimer)
            return given;
        flags.Notice(
            $"--{name} {flags.Text(name)} is lowered to {GoDuration.Format(LongestTimer)}, the most that there is"
        );
        return LongestTimer;
    }

    /// <summary>etcd takes such a value, so it is no error. A notice says that another one is used.</summary>
    static TimeSpan Raised(FlagValues flags, string name, TimeSpan least)
    {
        var given = flags.Duration(name);
        if (given > LongestPeriod)
            throw new ConfigurationException(
                $"--{name} must be at most {LongestPeriod.TotalHours:0}h (10 years), not {flags.Text(name)}"
            );
        if (given >= least)
            return given;
        flags.Notice($"--{name} {flags.Text(name)} is raised to {GoDuration.Format(least)}, the least that there is");
        return least;
    }

    /// <summary>A bare number means hours in the periodic mode, as in etcd.</summary>
    static (AutoCompactionMode Mode, TimeSpan Period, long Revisions) Compaction(FlagValues flags)
    {
        var mode = OneOf(flags, "auto-compaction-mode", "periodic", "revision");
        var text = flags.Text("auto-compaction-retention");
        var number = FlagSyntax.Number(text);
        if (mode == "revision")
        {
            return number switch
            {
                null or < 0 => throw new ConfigurationException(
                    $"--auto-compaction-retention must be a number of revisions in the revision mode, not '{text}'"
                ),
                0 => (AutoCompactionMode.Off, default, 0),
                _ => (AutoCompactionMode.Revision, default, number.Value),
            };
        }

        if ((number is { } count ? count : GoDuration.Parse(text)?.TotalHours) > LongestPeriod.TotalHours)
            throw new ConfigurationException(
                $"--auto-compaction-retention must be at most {LongestPeriod.TotalHours:0}h (10 years), not '{text}'"
            );
        var period = number is { } hours and >= 0 ? TimeSpan.FromHours(hours) : GoDuration.Parse(text);
        if (period is not { Ticks: >= 0 } time)
            throw new ConfigurationException(
                $"--auto-compaction-retention must be hours or a duration such as 30m, not '{text}'"
            );
        return time == TimeSpan.Zero ? (AutoCompactionMode.Off, default, 0) : (AutoCompactionMode.Periodic, time, 0);
    }

    /// <summary>A flaw in it is for the first start alone to mind: manifests keep the flag for ever.</summary>
    static (ImmutableArray<InitialMember> Members, string? Flaw) InitialCluster(
        FlagValues flags,
        InitialMember self,
        InitialClusterState state
    )
    {
        if (flags.Text("initial-cluster") is not { Length: > 0 } text)
            return ([self], null);
        try
        {
            return (Cluster(text, state), null);
        }
        catch (ConfigurationException exception)
        {
            return ([], exception.Message);
        }
    }

    /// <summary>"a=http://10.0.0.1:2380,b=http://10.0.0.2:2380": a name may come several times, once for each of its
    /// urls. Of a cluster that runs, "=http://10.0.0.3:2380" is a member that has not started yet: `etcdctl member add`
    /// prints it so.</summary>
    static ImmutableArray<InitialMember> Cluster(string text, InitialClusterState state)
    {
        var members = new SortedDictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || (equals == 0 && state == InitialClusterState.New))
                throw new ConfigurationException($"--initial-cluster must be name=url,..., '{part}' is not");
            var url = Url("initial-cluster", part[(equals + 1)..]);
            if (members.Values.Any(urls => urls.Contains(url)))
                throw new ConfigurationException($"--initial-cluster has the duplicate url {url}");
            if (!members.TryGetValue(part[..equals], out var list))
                members[part[..equals]] = list = [];
            list.Add(url);
        }

        return [.. members.Select(m => new InitialMember(m.Key, [.. m.Value.Order(StringComparer.Ordinal)]))];
    }

    static ImmutableArray<string> Urls(FlagValues flags, string name)
    {
        ImmutableArray<string> urls =
        [
            .. Split(flags.Text(name)).Select(u => Url(name, u)).Order(StringComparer.Ordinal),
        ];
        return urls.IsEmpty ? throw new ConfigurationException($"--{name} must not be empty") : urls;
    }

    static ImmutableArray<Uri> ListenUrls(FlagValues flags, string name, TlsOptions tls, string kind)
    {
        ImmutableArray<Uri> urls = [.. Split(flags.Text(name)).Select(u => new Uri(Url(name, u)))];
        foreach (var url in urls)
            if (
                !UnixSockets.IsUnix(url.OriginalString)
                && !IPAddress.TryParse(url.Host.Trim('[', ']'), out _)
                && url.Host != "localhost"
            )
                throw new ConfigurationException($"expected IP in URL for binding ({url.OriginalString}) in --{name}");
        if (urls.IsEmpty && name is not ("listen-metrics-urls" or "listen-client-http-urls"))
            throw new ConfigurationException($"--{name} must not be empty");
        TlsFlags.Require(tls, urls, kind);
        return urls;
    }

    static string Url(string flag, string text)
    {
        var url = MemberUrls.WithoutBrackets(text);
        return MemberUrls.Validate(url, $"--{flag}") is { } flaw ? throw new ConfigurationException(flaw) : url;
    }

    static string[] Split(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
