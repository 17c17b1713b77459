using System.CommandLine;
using Operator.Core.Model;

namespace Operator.Controller.Startup;

/// <summary>The operator's flags. They have no environment variables, because Kubernetes itself sets STORE_OPERATOR_*
/// in the pods beside a Service of that name.</summary>
sealed class OperatorOptions(ParseResult parsed, Func<string, string?> environment)
{
    /// <summary>In the order of the help. Each declaration below adds its flag.</summary>
    public static readonly List<Option> Flags = [];

    static readonly Option<string> Image = Flag("--default-image", "", "Image of clusters whose spec names none");
    static readonly Option<string> Watched = Flag("--watch-namespaces", "", "Namespaces to watch; all when empty");
    static readonly Option<bool> Elect = Flag("--leader-elect", true, "Acquire a Lease before reconciling");
    static readonly Option<string> LeaseIn = Flag(
        "--lease-namespace",
        "",
        "Namespace of the Lease; else POD_NAMESPACE"
    );
    static readonly Option<string> Lease = Flag("--lease-name", "store-operator", "Name of the Lease");
    static readonly Option<string> Holder = Flag("--identity", "", "Holder of the Lease; else POD_NAME or HOSTNAME");
    static readonly Option<int> Metrics = Number("--metrics-port", 8080, max: 65535, "Port of /metrics");
    static readonly Option<int> Probes = Number("--health-port", 8081, max: 65535, "Port of /healthz and /readyz");
    static readonly Option<int> Parallel = Number("--workers", 4, max: 64, "StoreClusters reconciled concurrently");
    static readonly Option<int> Rollouts = Number(
        "--max-concurrent-rollouts",
        3,
        int.MaxValue,
        "StoreClusters updated concurrently after the operator or its default image has changed"
    );
    static readonly Option<LogLevel> Level = Flag("--log-level", LogLevel.Information, "Minimum level of log messages");
    static readonly Option<bool> Auth = Flag("--metrics-auth", false, "Require an authorized token for /metrics");
    static readonly Option<bool> Policies = Flag("--network-policies", true, "Give each StoreCluster a NetworkPolicy");
    static readonly Option<string> Monitoring = Flag(
        "--monitoring-namespaces",
        "",
        "Namespaces that may scrape members; when empty, pods labeled app.kubernetes.io/name=prometheus may"
    );
    static readonly Option<string> Issuers = Flag(
        "--allowed-issuers",
        "",
        "Shared cert-manager issuers for client-facing certificates, as KIND/NAME or PREFIX*; all when empty"
    );
    static readonly Option<string> PeerIssuers = Flag(
        "--allowed-peer-issuers",
        "",
        "The same for peer certificates; none when empty"
    );
    static readonly Option<string> DnsSuffixes = Flag(
        "--allowed-dns-suffixes",
        "",
        "Names that may be requested from shared issuers; when empty, all except other namespaces'"
    );
    static readonly Option<string> SnapshotUrls = Flag(
        "--allowed-snapshot-urls",
        "",
        "Bootstrap snapshots that may be on a private address, as URL or PREFIX*"
    );
    static readonly Option<bool> PlatformUsers = Flag(
        "--platform-users",
        false,
        "Let the platform assign the user and group IDs of pods, as OpenShift requires"
    );

    public string OwnNamespace => environment("POD_NAMESPACE") ?? "default";
    public string DefaultImage => Get(Image);
    public IReadOnlyList<string> WatchNamespaces => Items(Watched) ?? [];
    public bool LeaderElect => Get(Elect);
    public string LeaseNamespace => Text(LeaseIn) ?? OwnNamespace;
    public string LeaseName => Get(Lease);
    public string Identity =>
        field ??= Text(Holder) ?? environment("POD_NAME") ?? environment("HOSTNAME") ?? $"{Guid.NewGuid():n}";
    public int MetricsPort => Get(Metrics);
    public int HealthPort => Get(Probes);
    public int Workers => Get(Parallel);
    public int MaxConcurrentRollouts => Get(Rollouts);
    public LogLevel LogLevel => Get(Level);
    public bool MetricsAuth => Get(Auth);
    public bool NetworkPolicies => Get(Policies);
    public IReadOnlyList<string> MonitoringNamespaces => Items(Monitoring) ?? [];

    /// <summary>The lines of /etc/resolv.conf. The kubelet puts the cluster domain there, as in
    /// "search store-system.svc.cluster.local svc.cluster.local cluster.local".</summary>
    public IReadOnlyList<string> ResolverConfiguration { get; set; } = [];

    public PlatformPolicy Platform =>
        new()
        {
            Issuers = Items(Issuers),
            PeerIssuers = Items(PeerIssuers) ?? [],
            DnsSuffixes = Items(DnsSuffixes),
            SnapshotUrls = Items(SnapshotUrls) ?? [],
            PlatformUsers = Get(PlatformUsers),
            ClusterDomain = ClusterDomain is { Length: > 0 } domain ? domain : "cluster.local",
        };

    string? ClusterDomain =>
        ResolverConfiguration
            .Where(line => line.StartsWith("search", StringComparison.Ordinal))
            .SelectMany(line => line.Split())
            .FirstOrDefault(entry => entry.StartsWith("svc.", StringComparison.Ordinal))
            ?["svc.".Length..].TrimEnd('.');

    T Get<T>(Option<T> flag) => parsed.GetValue(flag)!;

    string? Text(Option<string> flag) => Get(flag) is { Length: > 0 } text ? text : null;

    /// <summary>Of a comma-separated list; null if it is empty.</summary>
    string[]? Items(Option<string> flag) =>
        Text(flag)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is [_, ..] items
            ? items
            : null;

    /// <summary>The chart passes empty values, and its extraArgs may repeat a flag: the last one wins.</summary>
    static Option<T> Flag<T>(string name, T defaultValue, string description)
    {
        var flag = new Option<T>(name)
        {
            // The help omits the defaults of Boolean options.
            Description = defaultValue is true ? $"{description}; on by default" : description,
            DefaultValueFactory = _ => defaultValue,
            Arity = defaultValue is string or bool ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
            AllowMultipleArgumentsPerToken = true,
        };
        Flags.Add(flag);
        return flag;
    }

    static Option<int> Number(string name, int defaultValue, int max, string description)
    {
        var flag = Flag(name, defaultValue, description);
        flag.Validators.Add(result =>
        {
            if (result.Tokens is [.., var last] && !(int.TryParse(last.Value, out var n) && n >= 1 && n <= max))
                result.AddError($"{name} cannot be \"{last.Value}\"; it must be between 1 and {max}");
        });
        return flag;
    }
}
