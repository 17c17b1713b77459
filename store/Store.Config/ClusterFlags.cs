using System.Collections.Immutable;
using System.Net;
using Store.Net;
using Store.Net.Certificates;
using Store.Node.Configuration;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags for the member's identity and addresses and for cluster bootstrap.</summary>
static class ClusterFlags
{
    const int MaxElectionTimeoutMs = 50_000;
    const string PeersFlag = "initial-advertise-peer-urls",
        ClientsFlag = "advertise-client-urls";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text("name", "default", "Human-readable name of this member."),
        Text("data-dir", "", "Path to the data directory. Defaults to '<name>.etcd'."),
        Text("wal-dir", "", "Path to a dedicated WAL directory. By default, the WAL is in the data directory."),
        Number("heartbeat-interval", "100", "Raft heartbeat interval in milliseconds."),
        Number("election-timeout", "1000", "Raft election timeout in milliseconds."),
        Text("listen-peer-urls", "http://localhost:2380", "URLs to listen on for peer traffic."),
        Text(
            "listen-client-urls",
            "http://localhost:2379",
            "URLs to listen on for client traffic (gRPC and HTTP/1.1)."
        ),
        Text(
            "listen-client-http-urls",
            "",
            "URLs to listen on for HTTP client traffic only. If set, --listen-client-urls serves only gRPC."
        ),
        Text(
            "listen-metrics-urls",
            "",
            "Additional URLs that serve only /metrics, /health, /livez, /readyz and /version."
        ),
        Text(
            "initial-advertise-peer-urls",
            "http://localhost:2380",
            "Peer URLs that this member advertises to the other members."
        ),
        Text(
            "initial-cluster",
            "",
            "Comma-separated name=peer-url pairs for the members of a new cluster. Defaults to this member only."
        ),
        Text("initial-cluster-state", "new", "Set to 'new' to bootstrap a cluster, or 'existing' to join one."),
        Text(
            "initial-cluster-token",
            "etcd-cluster",
            "Token used to derive unique IDs for a new cluster and its members."
        ),
        Text("advertise-client-urls", "http://localhost:2379", "Client URLs that this member advertises to clients."),
        Boolean(
            "set-member-localaddr",
            "false",
            "Use the first IP address in --initial-advertise-peer-urls as the source address for peer connections."
        ),
    ];

    public static ServerOptions Read(FlagValues flags)
    {
        if (flags["listen-client-urls"].IsSet && !flags["advertise-client-urls"].IsSet && !flags.FromFile)
            throw new ConfigurationException(
                "--advertise-client-urls is required when --listen-client-urls is set explicitly"
            );

        var name = flags["name"].Text;
        if (name.Length == 0)
            throw new ConfigurationException("--name must not be empty");
        var clientTls = TlsFlags.Clients(flags);
        var peerTls = TlsFlags.Peers(flags);
        var clientUrls = ListenUrls(flags, "listen-client-urls", clientTls, "client");
        var peerUrls = ListenUrls(flags, "listen-peer-urls", peerTls, "peer");
        var host = new Lazy<IPAddress?>(DefaultHost.Find);
        var advertised = Urls(flags, PeersFlag);
        // Keep advertising the localhost URL if --initial-cluster lists it explicitly.
        if (!flags["initial-cluster"].Text.Contains(advertised[0], StringComparison.Ordinal))
            advertised = DefaultHost.Advertise(PeersFlag, advertised, peerUrls, host);
        var state = flags["initial-cluster-state"].Text switch
        {
            "new" => InitialClusterState.New,
            "existing" => InitialClusterState.Existing,
            var other => throw new ConfigurationException(
                $"--initial-cluster-state must be 'new' or 'existing', not '{other}'"
            ),
        };
        var (cluster, error) = InitialCluster(flags, new(name, advertised), state);
        // etcd identifies a joining member by its name in --initial-cluster, and RKE2 relies on that.
        if (state == InitialClusterState.Existing && !flags[PeersFlag].IsSet)
            advertised = cluster.FirstOrDefault(member => member.Name == name)?.PeerUrls ?? advertised;

        var (heartbeat, election) = Timings(flags);
        return new()
        {
            Name = name,
            DataDirectory = flags["data-dir"].Text is { Length: > 0 } directory ? directory : name + ".etcd",
            WalDirectory = flags["wal-dir"].Text is { Length: > 0 } wal ? wal : null,
            ListenClientUrls = clientUrls,
            AdvertiseClientUrls = DefaultHost.Advertise(ClientsFlag, Urls(flags, ClientsFlag), clientUrls, host),
            ListenPeerUrls = peerUrls,
            InitialAdvertisePeerUrls = advertised,
            ListenClientHttpUrls = ListenUrls(flags, "listen-client-http-urls", clientTls, "client"),
            ListenMetricsUrls = ListenUrls(flags, "listen-metrics-urls", clientTls, "metrics"),
            ClientTls = clientTls,
            PeerTls = peerTls,
            PeerLocalAddress = LocalAddress(flags, advertised),
            DefaultHost = host.IsValueCreated ? host.Value : null,
            InitialCluster = cluster,
            InitialClusterError = error,
            InitialClusterState = state,
            InitialClusterToken = flags["initial-cluster-token"].Text,
            HeartbeatIntervalMs = heartbeat,
            ElectionTimeoutMs = election,
        };
    }

    static (int HeartbeatMs, int ElectionMs) Timings(FlagValues flags)
    {
        var heartbeat = flags["heartbeat-interval"].InRange(1, MaxElectionTimeoutMs);
        var election = flags["election-timeout"].InRange(1, int.MaxValue);
        if (election < 5 * heartbeat)
            throw new ConfigurationException(
                $"--election-timeout[{election}ms] should be at least as 5 times as --heartbeat-interval[{heartbeat}ms]"
            );
        if (election > MaxElectionTimeoutMs)
            throw new ConfigurationException(
                $"--election-timeout[{election}ms] is too long, and should be set less than {MaxElectionTimeoutMs}ms"
            );
        return (heartbeat, election);
    }

    /// <summary>
    /// Parses --initial-cluster, returning any error instead of throwing it. An invalid value must fail only the first
    /// startup, because manifests keep the flag after bootstrap.
    /// </summary>
    static (ImmutableArray<InitialMember> Members, string? Error) InitialCluster(
        FlagValues flags,
        InitialMember self,
        InitialClusterState state
    )
    {
        if (flags["initial-cluster"].Text is not { Length: > 0 } text)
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

    /// <summary>
    /// Parses a member list such as "a=http://10.0.0.1:2380,b=http://10.0.0.2:2380". A member with several URLs appears
    /// once per URL. When a member joins an existing cluster, the list may contain an empty name, such as
    /// "=http://10.0.0.3:2380". <c>etcdctl member add</c> prints this form for a member that has not started yet.
    /// </summary>
    static ImmutableArray<InitialMember> Cluster(string text, InitialClusterState state)
    {
        var members = new SortedDictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || (equals == 0 && state == InitialClusterState.New))
                throw new ConfigurationException(
                    $"--initial-cluster must have the form name=url,..., but contains '{part}'"
                );
            var url = Url("initial-cluster", part[(equals + 1)..]);
            if (members.Values.Any(urls => urls.Contains(url)))
                throw new ConfigurationException($"--initial-cluster contains the duplicate url {url}");
            if (!members.TryGetValue(part[..equals], out var list))
                members[part[..equals]] = list = [];
            list.Add(url);
        }

        return [.. members.Select(m => new InitialMember(m.Key, [.. m.Value.Order(StringComparer.Ordinal)]))];
    }

    static ImmutableArray<string> Urls(FlagValues flags, string name)
    {
        ImmutableArray<string> urls = [.. flags[name].List.Select(u => Url(name, u)).Order(StringComparer.Ordinal)];
        return urls.IsEmpty ? throw new ConfigurationException($"--{name} must not be empty") : urls;
    }

    static ImmutableArray<Uri> ListenUrls(FlagValues flags, string name, TlsOptions tls, string kind)
    {
        ImmutableArray<Uri> urls = [.. flags[name].List.Select(u => new Uri(Url(name, u)))];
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
        return MemberUrls.Validate(url, $"--{flag}") is { } error ? throw new ConfigurationException(error) : url;
    }

    /// <summary>Returns the source address for peer connections, or null to let the system choose. As in etcd, it is
    /// the first advertised IP address that is neither loopback nor unspecified.</summary>
    static IPAddress? LocalAddress(FlagValues flags, ImmutableArray<string> advertised) =>
        FeatureGates.IsOn(flags, "SetMemberLocalAddr")
            ? advertised.Select(AddressOf).FirstOrDefault(address => address is not null)
            : null;

    static IPAddress? AddressOf(string url) =>
        IPAddress.TryParse(new Uri(url).DnsSafeHost, out var address)
        && !IPAddress.IsLoopback(address)
        && !address.Equals(IPAddress.Any)
        && !address.Equals(IPAddress.IPv6Any)
            ? address
            : null;
}
