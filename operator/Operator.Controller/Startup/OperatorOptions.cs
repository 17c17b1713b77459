using System.CommandLine;
using Operator.Core.Model;

namespace Operator.Controller.Startup;

/// <summary>
/// The operator's flags. They cannot be set through environment variables, because Kubernetes injects STORE_OPERATOR_*
/// variables into pods whose namespace contains a Service named store-operator.
/// </summary>
sealed class OperatorOptions(ParseResult parsed, Func<string, string?> environment)
{
    /// <summary>
    /// All flags, in the order of the help output. Each declaration below adds its flag to this list.
    /// </summary>
    public static readonly List<Option> Flags = [];

    static readonly Option<string> DefaultImageFlag = Flag(
        "--default-image",
        "",
        "Store image for clusters that do not set spec.image"
    );
    static readonly Option<string> WatchNamespacesFlag = Flag(
        "--watch-namespaces",
        "",
        "Namespaces to watch; if empty, all namespaces are watched"
    );
    static readonly Option<bool> LeaderElectFlag = Flag(
        "--leader-elect",
        true,
        "Use leader election, so that only one operator pod is active"
    );
    static readonly Option<string> LeaseNamespaceFlag = Flag(
        "--lease-namespace",
        "",
        "Namespace of the leader election Lease; defaults to POD_NAMESPACE"
    );
    static readonly Option<string> LeaseNameFlag = Flag(
        "--lease-name",
        "store-operator",
        "Name of the leader election Lease"
    );
    static readonly Option<string> IdentityFlag = Flag(
        "--identity",
        "",
        "Identity of this process in the leader election; defaults to POD_NAME or HOSTNAME"
    );
    static readonly Option<int> MetricsPortFlag = Number(
        "--metrics-port",
        8080,
        max: 65535,
        "Port that serves /metrics"
    );
    static readonly Option<int> HealthPortFlag = Number(
        "--health-port",
        8081,
        max: 65535,
        "Port that serves /healthz and /readyz"
    );
    static readonly Option<int> WorkersFlag = Number(
        "--workers",
        4,
        max: 64,
        "Number of StoreClusters to reconcile concurrently"
    );
    static readonly Option<int> MaxConcurrentRolloutsFlag = Number(
        "--max-concurrent-rollouts",
        3,
        int.MaxValue,
        "Maximum number of StoreClusters to update concurrently after the operator or its default image has changed"
    );
    static readonly Option<LogLevel> LogLevelFlag = Flag(
        "--log-level",
        LogLevel.Information,
        "Minimum level of log messages"
    );
    static readonly Option<bool> MetricsAuthFlag = Flag(
        "--metrics-auth",
        false,
        "Require an authorized token for /metrics"
    );
    static readonly Option<bool> NetworkPoliciesFlag = Flag(
        "--network-policies",
        true,
        "Create a NetworkPolicy for each StoreCluster"
    );
    static readonly Option<string> MonitoringNamespacesFlag = Flag(
        "--monitoring-namespaces",
        "",
        "Namespaces that are allowed to scrape members; if empty, pods labeled app.kubernetes.io/name=prometheus are"
            + " allowed"
    );
    static readonly Option<string> IssuersFlag = Flag(
        "--allowed-issuers",
        "",
        "Shared cert-manager issuers (KIND/NAME) that may sign client-facing certificates; a trailing * matches any"
            + " suffix; if empty, all issuers are allowed"
    );
    static readonly Option<string> PeerIssuersFlag = Flag(
        "--allowed-peer-issuers",
        "",
        "Shared cert-manager issuers (KIND/NAME) that may sign peer certificates; a trailing * matches any suffix; if"
            + " empty, no shared issuer is allowed"
    );
    static readonly Option<string> DnsSuffixesFlag = Flag(
        "--allowed-dns-suffixes",
        "",
        "DNS suffixes that are allowed in certificates from shared issuers; if empty, any name that does not belong to"
            + " another namespace is allowed"
    );
    static readonly Option<string> SnapshotUrlsFlag = Flag(
        "--allowed-snapshot-urls",
        "",
        "URLs from which spec.bootstrap may download a snapshot even if the host has a private address; a trailing *"
            + " matches any suffix"
    );
    static readonly Option<bool> PlatformUsersFlag = Flag(
        "--platform-users",
        false,
        "Let the platform assign the user and group IDs of pods, as OpenShift requires"
    );

    public string OwnNamespace => environment("POD_NAMESPACE") ?? "default";
    public string DefaultImage => Get(DefaultImageFlag);
    public IReadOnlyList<string> WatchNamespaces => Items(WatchNamespacesFlag) ?? [];
    public bool LeaderElect => Get(LeaderElectFlag);
    public string LeaseNamespace => Text(LeaseNamespaceFlag) ?? OwnNamespace;
    public string LeaseName => Get(LeaseNameFlag);
    public string Identity =>
        field ??= Text(IdentityFlag) ?? environment("POD_NAME") ?? environment("HOSTNAME") ?? $"{Guid.NewGuid():n}";
    public int MetricsPort => Get(MetricsPortFlag);
    public int HealthPort => Get(HealthPortFlag);
    public int Workers => Get(WorkersFlag);
    public int MaxConcurrentRollouts => Get(MaxConcurrentRolloutsFlag);
    public LogLevel LogLevel => Get(LogLevelFlag);
    public bool MetricsAuth => Get(MetricsAuthFlag);
    public bool NetworkPolicies => Get(NetworkPoliciesFlag);
    public IReadOnlyList<string> MonitoringNamespaces => Items(MonitoringNamespacesFlag) ?? [];

    /// <summary>
    /// The lines of /etc/resolv.conf, from which the cluster domain is read. The kubelet writes a line such as "search
    /// store-system.svc.cluster.local svc.cluster.local cluster.local".
    /// </summary>
    public IReadOnlyList<string> ResolverConfiguration { get; set; } = [];

    public PlatformPolicy Platform =>
        new()
        {
            Issuers = Items(IssuersFlag),
            PeerIssuers = Items(PeerIssuersFlag) ?? [],
            DnsSuffixes = Items(DnsSuffixesFlag),
            SnapshotUrls = Items(SnapshotUrlsFlag) ?? [],
            PlatformUsers = Get(PlatformUsersFlag),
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

    /// <summary>Returns the items of a comma-separated list, or <c>null</c> if it is empty.</summary>
    string[]? Items(Option<string> flag) =>
        Text(flag)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is [_, ..] items
            ? items
            : null;

    /// <summary>
    /// Declares a flag. Empty values are allowed, because the chart passes them. If a flag is repeated, for example in
    /// the chart's extraArgs, the last value wins.
    /// </summary>
    static Option<T> Flag<T>(string name, T defaultValue, string description)
    {
        var flag = new Option<T>(name)
        {
            // The generated help omits the defaults of Boolean options.
            Description = defaultValue is true ? $"{description}; enabled by default" : description,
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
                result.AddError($"invalid value \"{last.Value}\" for {name}; it must be between 1 and {max}");
        });
        return flag;
    }
}
