using System.Collections.Immutable;
using System.Net;
using Store.Net;
using Store.Net.Certificates;
using Store.Node.Configuration;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags for the member's identity and addresses, and for the cluster that it bootstraps.</summary>
static class ClusterFlags
{
    const int ElectionTimeoutMaxMs = 50_000;
    const string PeersFlag = "initial-advertise-peer-urls",
        ClientsFlag = "advertise-client-urls";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text("name", "default", "Human-readable name of this member."),
        Text("data-dir", "", "Path to the data directory; '<name>.etcd' when empty."),
        Text("wal-dir", "", "Path to a folder of its own for the log; in the data directory when empty."),
        Number("heartbeat-interval", "100", "Milliseconds of a heartbeat interval."),
        Number("election-timeout", "1000", "Milliseconds of an election timeout."),
        Text("listen-peer-urls", "http://localhost:2380", "URLs to listen on for other members."),
        Text("listen-client-urls", "http://localhost:2379", "URLs to listen on for clients (gRPC and HTTP/1.1)."),
        Text(
            "listen-client-http-urls",
            "",
            "URLs to listen on for plain HTTP alone; the client URLs are then for gRPC alone."
        ),
        Text("listen-metrics-urls", "", "URLs to listen on for /metrics, /health, /livez, /readyz and /version alone."),
        Text(
            "initial-advertise-peer-urls",
            "http://localhost:2380",
            "This member's peer URLs for the rest of the cluster."
        ),
        Text("initial-cluster", "", "Members of a new cluster: name=peer-url,...; this member alone when empty."),
        Text("initial-cluster-state", "new", "'new' to form a cluster, 'existing' to join one."),
        Text("initial-cluster-token", "etcd-cluster", "Makes ids of different clusters differ."),
        Text("advertise-client-urls", "http://localhost:2379", "This member's client URLs for clients."),
        Boolean(
            "set-member-localaddr",
            "false",
            "Connect to other members from the first IP address in --initial-advertise-peer-urls."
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
        var (clientTls, peerTls) = (TlsFlags.Clients(flags), TlsFlags.Peers(flags));
        var (clientUrls, peerUrls) = (
            ListenUrls(flags, "listen-client-urls", clientTls, "client"),
            ListenUrls(flags, "listen-peer-urls", peerTls, "peer")
        );
        var host = new Lazy<IPAddress?>(DefaultHost.Find);
        var advertised = Urls(flags, PeersFlag);
        // A list that names localhost means it.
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
            InitialClusterFlaw = error,
            InitialClusterState = state,
            InitialClusterToken = flags["initial-cluster-token"].Text,
            HeartbeatIntervalMs = heartbeat,
            ElectionTimeoutMs = election,
        };
    }

    static (int HeartbeatMs, int ElectionMs) Timings(FlagValues flags)
    {
        var heartbeat = flags["heartbeat-interval"].InRange(1, ElectionTimeoutMaxMs);
        var election = flags["election-timeout"].InRange(1, int.MaxValue);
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

    /// <summary>An invalid value fails only the first start, because manifests keep the flag forever.</summary>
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
