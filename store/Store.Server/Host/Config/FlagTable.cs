using System.Collections.Frozen;

namespace Store.Server;

/// <summary>
/// Every flag of etcd 3.5 to 3.8 that a manifest or script may pass, with etcd's defaults, and
/// our own.
/// </summary>
static class FlagTable
{
    static readonly IReadOnlyList<Flag> Effective =
    [
        Text("name", "default", "Human-readable name of this member."),
        Text("data-dir", "", "Path to the data directory; '<name>.etcd' when empty."),
        Text("wal-dir", "", "Path to a folder of its own for the log; in the data directory when empty."),
        Number("snapshot-catchup-entries", "5000", "Entries kept in the log for slow followers."),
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
        Number(
            "quota-backend-bytes",
            "0",
            "Live bytes above which writes are refused; 0 is 2 GiB, negative is no quota."
        ),
        Number("max-txn-ops", "128", "Operations in one transaction."),
        Number("max-request-bytes", "1572864", "Bytes of one request."),
        Number("max-concurrent-streams", "10000", "Streams of one client connection."),
        Duration("grpc-keepalive-interval", "2h0m0s", "Silence after which the server pings a client."),
        Duration("grpc-keepalive-timeout", "20s", "Time for a client to answer a ping."),
        Boolean(
            "socket-reuse-port",
            "false",
            "Share the ports with other processes that share them: the kernel deals connections out."
        ),
        Boolean("socket-reuse-address", "false", "Bind while the address is in TIME_WAIT (always so here)."),
        Text(
            "initial-advertise-peer-urls",
            "http://localhost:2380",
            "This member's peer URLs for the rest of the cluster."
        ),
        Text("initial-cluster", "", "Members of a new cluster: name=peer-url,...; this member alone when empty."),
        Text("initial-cluster-state", "new", "'new' to form a cluster, 'existing' to join one."),
        Text("initial-cluster-token", "etcd-cluster", "Makes ids of different clusters differ."),
        Text("advertise-client-urls", "http://localhost:2379", "This member's client URLs for clients."),
        Boolean("strict-reconfig-check", "true", "Refuse membership changes that would cost the quorum."),
        Number("max-learners", "1", "Learners allowed at a time."),
        Text("auto-compaction-mode", "periodic", "'periodic' or 'revision'."),
        Text(
            "auto-compaction-retention",
            "0",
            "History to keep: a time ('1h', '5' hours) or a number of revisions; 0 is off."
        ),
        Boolean(
            "enable-pprof",
            "false",
            "Serve threads and running requests at /debug/ of the client URLs; `store debug` needs no flag."
        ),
        Duration(
            "warning-apply-duration",
            "100ms",
            "Log what takes longer to be applied, and ranges that take longer to be read."
        ),
        Duration("warning-unary-request-duration", "300ms", "Log requests that take longer, with their steps."),
        Text("metrics", "basic", "'basic' or 'extensive'; histograms of requests are always there."),
        Text("log-outputs", "default", "'default' (stderr), or a list of 'stderr', 'stdout' and paths of files."),
        Text("log-level", "info", "debug, info, warn, error, panic or fatal."),
        Text("log-format", "json", "'json' or 'console'."),
        Boolean("enable-log-rotation", "false", "Put log files aside when they are full."),
        Text(
            "log-rotation-config-json",
            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
            "Megabytes of a log file, days and number of those put aside (0: no limit)."
        ),
        Duration(
            "experimental-wait-cluster-ready-timeout",
            "5s",
            "How long to wait for the cluster before clients are let in."
        ),
        Duration("watch-progress-notify-interval", "10m0s", "Interval of progress notifications to idle watchers."),
        Duration("corrupt-check-time", "0s", "How often the leader compares all that members hold; 0s is never."),
        Duration(
            "scrub-interval",
            "10m0s",
            "Ours: pause between two background verifications of all files of this member; 0s disables them."
        ),
        new("scrub-bytes-per-second", FlagKind.Size, "8MiB", "Ours: maximum read rate of that verification."),
        Duration(
            "compact-hash-check-time",
            "1m0s",
            "As --corrupt-check-time, but after compactions, where the feature gate CompactHashCheck is on."
        ),
        Text(
            "feature-gates",
            "",
            "name=true,...; InitialCorruptCheck, CompactHashCheck and SetMemberLocalAddr mean something here."
        ),
        Boolean("unsafe-no-fsync", "false", "Never sync the log. A crash of the machine loses acknowledged writes."),
        Boolean(
            "force-new-cluster",
            "false",
            "Unsafe, for a quorum lost for good: remove all other members at the start. Take the flag away"
                + " again afterwards."
        ),
        Text(
            "cors",
            "*",
            "Origins whose pages may call over HTTP: a list, or '*'. If not given, only pages of the store's own may."
        ),
        Text("host-whitelist", "*", "Host names accepted in cleartext HTTP requests: a list, or '*'."),
        Boolean("enable-grpc-gateway", "true", "Serve the JSON gateway at /v3/."),
        new(
            MemoryFlags.Budget,
            FlagKind.Size,
            "0",
            "Ours: memory for the whole process, such as 1GiB, and at least 256MiB. 0 is the container's limit,"
                + " or the machine's memory where there is none."
        ),
        Number(
            "read-response-bytes-max",
            "0",
            "Ours: memory for the large answers of one client; more of them queue, and a command whose answer"
                + " takes more is refused. 0 is about 2 % of --memory-budget, 128 MiB at most."
        ),
        Number(
            "client-requests-max",
            "1024",
            "Ours: requests of one client that are worked on at a time while nobody else asks; more of them queue."
        ),
        Number("client-requests-shared-max", "16", "Ours: the same while other clients ask, too."),
        Duration(
            "client-io-timeout",
            "30s",
            "Ours: time for a client to read the next part of a response, or to send a request."
        ),
        Text("config-file", "", "Read everything from this YAML file; other flags then do not count."),
        Text(
            "discovery",
            "",
            "URL of the discovery of v2, which etcd 3.6 no longer has.",
            "etcd's v2 discovery, which is gone from etcd 3.6: use --discovery-endpoints"
        ),
        Text("discovery-token", "", "The cluster to be found at --discovery-endpoints."),
        Text("discovery-endpoints", "", "URLs of another cluster, where the members of this one find each other."),
        Text("discovery-srv", "", "DNS domain whose SRV records name the members."),
        Text("discovery-srv-name", "", "Stands behind etcd-server in the names of those records."),
        Text(
            "discovery-proxy",
            "",
            "Proxy for the discovery of v2.",
            "etcd's v2 discovery, which is gone from etcd 3.6"
        ),
        Text(
            "proxy",
            "off",
            "The proxy of v2 (etcd 3.5).",
            "the proxy of v2, which is gone from etcd 3.6: start a member, or a proxy of your own"
        ),
        Text("discovery-user", "", "User at --discovery-endpoints."),
        Text("discovery-password", "", "Password of that user."),
        Text("discovery-cert", "", "Certificate of this member for --discovery-endpoints; PEM."),
        Text("discovery-key", "", "Key of --discovery-cert."),
        Text(
            "discovery-cacert",
            "",
            "Authorities that certificates of --discovery-endpoints must come from; default: the system's."
        ),
        Boolean(
            "discovery-insecure-transport",
            "true",
            "Speak in clear with --discovery-endpoints that have no scheme."
        ),
        Boolean(
            "discovery-insecure-skip-tls-verify",
            "false",
            "Unsafe: believe any certificate of --discovery-endpoints."
        ),
        Duration("discovery-request-timeout", "5s", "For a request to --discovery-endpoints."),
        Text("cert-file", "", "Certificate of this member for clients; PEM, read anew for every handshake."),
        Text("key-file", "", "Key of --cert-file."),
        Text(
            "client-cert-file",
            "",
            "Certificate for connections to client ports; must be readable with --client-key-file."
        ),
        Text("client-key-file", "", "Key of --client-cert-file."),
        Boolean("client-cert-auth", "false", "Require certificates of clients."),
        Text("client-crl-file", "", "Revoked client certificates."),
        Text(TlsFlags.ClientNames, "", "Ours: common names, one of which client certificates must carry: a,b,..."),
        Text("client-cert-allowed-hostname", "", "Host names, one of which client certificates must carry: a,b,..."),
        Text("trusted-ca-file", "", "Authorities of client certificates; client certificates are then required."),
        Boolean("auto-tls", "false", "Serve clients with a certificate made here when none is given."),
        Text("peer-cert-file", "", "Certificate for peers."),
        Text("peer-key-file", "", "Key for peers."),
        Text("peer-client-cert-file", "", "Certificate for outgoing peer connections."),
        Text("peer-client-key-file", "", "Key for outgoing peer connections."),
        Boolean("peer-client-cert-auth", "false", "Require certificates of peers."),
        Text("peer-trusted-ca-file", "", "Authorities of peer certificates; certificates of peers are then required."),
        Text("peer-cert-allowed-cn", "", "Common names, one of which peer certificates must carry: a,b,..."),
        Text("peer-cert-allowed-hostname", "", "Host names, one of which peer certificates must carry: a,b,..."),
        Boolean("peer-auto-tls", "false", "Talk to peers with a certificate made here when none is given."),
        Number("self-signed-cert-validity", "1", "Years of certificates made here."),
        Text("peer-crl-file", "", "Revoked peer certificates."),
        Boolean(
            "peer-skip-client-san-verification",
            "false",
            "Let peers come from addresses that their certificates do not name."
        ),
        Boolean(
            PeerSecurityCheck.Flag,
            "false",
            "Ours: authentication may be on though peers show no certificates; for peer ports that nobody else reaches."
        ),
        Text(
            PeerUrlRewriter.Flag,
            "",
            "Ours: Kubernetes namespace of all members, for data that were brought there from another one."
        ),
        Text("cipher-suites", "", "Cipher suites of TLS 1.2, by IANA's names: a,b,..."),
        Text("tls-min-version", "TLS1.2", "Lowest TLS version."),
        Text("tls-max-version", "", "Highest TLS version."),
        Text(
            "auth-token",
            "simple",
            "Kind of authentication tokens: simple, or jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m."
        ),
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
        Number("bcrypt-cost", "10", "Cost of password hashes (bcrypt), 4 to 31."),
        Number("auth-token-ttl", "300", "Seconds that a simple token lives without being used."),
        Text("audit-log-path", "", "Ours: file of the audit log, or '-' for standard output; none when empty."),
        Text("audit-log-level", "Metadata", "Ours: None, Metadata, or Request, which is without values."),
        Number("audit-log-maxsize", "100", "Ours: megabytes of the file before it is put aside."),
        Number("audit-log-maxbackup", "0", "Ours: files put aside that are kept; 0 is all."),
        Number("audit-log-maxage", "0", "Ours: days that they are kept; 0 is for ever."),
        Boolean("audit-log-compress", "false", "Ours: compress them."),
        Boolean("enable-distributed-tracing", "false", "Send traces over OTLP."),
        Text("distributed-tracing-address", "localhost:4317", "Host and port of the collector."),
        Text("distributed-tracing-service-name", "etcd", "Service name in traces."),
        Text("distributed-tracing-instance-id", "", "Instance id in traces."),
        Number("distributed-tracing-sampling-rate", "0", "Traces of a million calls that bring none."),
        Boolean(
            "set-member-localaddr",
            "false",
            "Connect to other members from the first IP address in --initial-advertise-peer-urls."
        ),
        Boolean("experimental-initial-corrupt-check", "false", "Old name of the feature gate InitialCorruptCheck."),
        Boolean("experimental-compact-hash-check-enabled", "false", "Old name of the feature gate CompactHashCheck."),
        Boolean("version", "false", "Print the versions and exit."),
        Boolean("help", "false", "Print this text and exit."),
    ];

    /// <summary>Flags that have lost their "experimental-" since etcd 3.5.</summary>
    static readonly string[] Settled =
    [
        "bootstrap-defrag-threshold-megabytes",
        "compact-hash-check-time",
        "compaction-batch-limit",
        "compaction-sleep-interval",
        "corrupt-check-time",
        "distributed-tracing-address",
        "distributed-tracing-instance-id",
        "distributed-tracing-sampling-rate",
        "distributed-tracing-service-name",
        "downgrade-check-time",
        "enable-distributed-tracing",
        "max-learners",
        "memory-mlock",
        "peer-skip-client-san-verification",
        "set-member-localaddr",
        "snapshot-catchup-entries",
        "warning-apply-duration",
        "warning-unary-request-duration",
        "watch-progress-notify-interval",
    ];

    public static readonly IReadOnlyList<Flag> All = [.. Effective, .. IgnoredFlags.All, .. OldNames()];

    public static readonly FrozenDictionary<string, Flag> ByName = All.ToFrozenDictionary(
        f => f.Name,
        StringComparer.Ordinal
    );

    /// <summary>The flags that configure a member, and that the environment can set.</summary>
    public static IEnumerable<Flag> Settings => All.Where(flag => flag.Name is not ("version" or "help"));

    /// <summary>The flags that the help lists.</summary>
    public static IEnumerable<Flag> Documented => Effective.Where(flag => flag.NotYet is null);

    static IEnumerable<Flag> OldNames() =>
        Effective
            .Concat(IgnoredFlags.All)
            .Where(flag => Settled.Contains(flag.Name))
            .Select(flag => flag with { Name = "experimental-" + flag.Name, NewName = flag.Name });

    /// <summary>The known flag that takes the fewest edits from the one given; null when nothing is close.</summary>
    public static string? Nearest(string name) =>
        Spelling.Nearest(name, All.Select(flag => flag.Name), Math.Max(3, name.Length / 2));

    static Flag Text(string name, string value, string help, string? notYet = null) =>
        new(name, FlagKind.Text, value, help, notYet);

    static Flag Boolean(string name, string value, string help) => new(name, FlagKind.Boolean, value, help);

    static Flag Number(string name, string value, string help, string? notYet = null) =>
        new(name, FlagKind.Number, value, help, notYet);

    static Flag Duration(string name, string value, string help, string? notYet = null) =>
        new(name, FlagKind.Duration, value, help, notYet);
}
