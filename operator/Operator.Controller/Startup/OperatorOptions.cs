using Operator.Core;

namespace Operator.Controller;

/// <summary>The command line, <c>--name=value</c>. There are no variables for these: Kubernetes itself sets
/// STORE_OPERATOR_... in the pods beside a Service of that name.</summary>
sealed record OperatorOptions
{
    /// <summary>Where this process runs.</summary>
    public string OwnNamespace { get; init; } = "default";
    public bool NetworkPolicies { get; init; } = true;
    public IReadOnlyList<string> MonitoringNamespaces { get; init; } = [];

    /// <summary>Whether /metrics asks who reads it: see <see cref="MetricsAuthorizer"/>.</summary>
    public bool MetricsAuth { get; init; }
    public PlatformPolicy Platform { get; init; } = new() { PeerIssuers = [] };

    public IReadOnlyList<string> WatchNamespaces { get; init; } = [];
    public string DefaultImage { get; init; } = "";
    public bool LeaderElect { get; init; } = true;
    public string LeaseNamespace { get; init; } = "default";
    public string LeaseName { get; init; } = "store-operator";
    public string Identity { get; init; } = "";
    public int MetricsPort { get; init; } = 8080;
    public int HealthPort { get; init; } = 8081;
    public int Workers { get; init; } = 4;

    /// <summary>StoreClusters that take up a new default image at a time.</summary>
    public int MaxConcurrentRollouts { get; init; } = 3;
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    public const string Usage = """
        store-operator: forms and heals StoreClusters.

          --default-image=IMAGE        image of clusters whose spec names none (required)
          --watch-namespaces=A,B       namespaces to watch; all when empty
          --leader-elect=true          wait for a Lease before acting
          --lease-namespace=NS         where that Lease is; POD_NAMESPACE, else default
          --lease-name=NAME            its name; store-operator
          --identity=NAME              this process in the Lease; POD_NAME, else the host's name
          --metrics-port=8080          /metrics
          --health-port=8081           /healthz and /readyz
          --workers=4                  StoreClusters worked on at once
          --max-concurrent-rollouts=3         StoreClusters that take up a new default image,
                                       or pods of a new operator, at a time
          --log-level=Information      Trace, Debug, Information, Warning or Error
          --metrics-auth=false   answer /metrics to bearer tokens that may get it, by TokenReview

        Who reaches members:
          --network-policies=true      keep a NetworkPolicy for each StoreCluster
          --monitoring-namespaces=A    where Prometheus is; pods labelled
                                       app.kubernetes.io/name=prometheus when empty

        Protection of other namespaces; a trailing * in an issuer or URL matches any suffix:
          --allowed-issuers=KIND/NAME  cluster-scoped cert-manager issuers for client-facing certificates;
                                       all when empty
          --allowed-peer-issuers=KIND/NAME
                                       the same for peer certificates; none when empty
          --allowed-dns-suffixes=A,B   names that may be requested from those issuers;
                                       all except other namespaces' when empty
          --allowed-snapshot-urls=A,B/*
                                       bootstrap snapshots that may be on a private address

        Platform:
          --platform-users=false       let the platform assign the user and group IDs of pods,
                                       as OpenShift requires

        Commands:
          store-operator crds [FOLDER...]  writes the CustomResourceDefinitions
          store-operator version
        """;

    /// <returns>The options, or one line that says what is wrong and what to do.</returns>
    public static (OperatorOptions? Options, string? Error) Parse(
        IReadOnlyList<string> args,
        Func<string, string?> environment
    )
    {
        var options = new OperatorOptions
        {
            LeaseNamespace = environment("POD_NAMESPACE") ?? "default",
            OwnNamespace = environment("POD_NAMESPACE") ?? "default",
            Identity = environment("POD_NAME") ?? environment("HOSTNAME") ?? $"store-operator-{Guid.NewGuid():n}",
        };
        foreach (var arg in args)
        {
            var parts = arg.Split('=', 2);
            if (!arg.StartsWith("--", StringComparison.Ordinal) || parts.Length != 2 || !Flags.Contains(parts[0][2..]))
                return (null, $"\"{arg}\" is no flag of store-operator; flags are written --name=value, see --help");
            if (Set(options, parts[0][2..], parts[1]) is not { } set)
                return (null, $"{parts[0]} cannot be \"{parts[1]}\"; see --help");
            options = set;
        }

        return options.DefaultImage.Length == 0
            ? (
                null,
                "--default-image is missing: give the store's image, such as --default-image=registry.example/store:1.0"
            )
            : (options, null);
    }

    /// <summary>With the domain of this Kubernetes. The kubelet tells it to each pod in /etc/resolv.conf, such as
    /// "search store-system.svc.cluster.local svc.cluster.local cluster.local".</summary>
    public OperatorOptions Within(IEnumerable<string> resolver)
    {
        const string services = "svc.";
        var domain = resolver
            .Where(line => line.StartsWith("search", StringComparison.Ordinal))
            .SelectMany(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(entry => entry.StartsWith(services, StringComparison.Ordinal))
            ?[services.Length..].TrimEnd('.');
        return domain is { Length: > 0 } ? this with { Platform = Platform with { ClusterDomain = domain } } : this;
    }

    static readonly string[] Flags =
    [
        "default-image",
        "watch-namespaces",
        "leader-elect",
        "lease-namespace",
        "lease-name",
        "identity",
        "metrics-port",
        "health-port",
        "workers",
        "max-concurrent-rollouts",
        "log-level",
        "metrics-auth",
        "network-policies",
        "monitoring-namespaces",
        "allowed-issuers",
        "allowed-peer-issuers",
        "allowed-dns-suffixes",
        "allowed-snapshot-urls",
        "platform-users",
    ];

    static OperatorOptions? Set(OperatorOptions options, string name, string value) =>
        name switch
        {
            "default-image" => options with { DefaultImage = value },
            "watch-namespaces" => options with { WatchNamespaces = List(value) },
            "leader-elect" => bool.TryParse(value, out var elect) ? options with { LeaderElect = elect } : null,
            "lease-namespace" => options with { LeaseNamespace = value },
            "lease-name" => options with { LeaseName = value },
            "identity" => options with { Identity = value },
            "metrics-port" => Port(value) is { } port ? options with { MetricsPort = port } : null,
            "health-port" => Port(value) is { } port ? options with { HealthPort = port } : null,
            "workers" => int.TryParse(value, out var workers) && workers is > 0 and <= 64
                ? options with
                {
                    Workers = workers,
                }
                : null,
            "max-concurrent-rollouts" => int.TryParse(value, out var clusters) && clusters > 0
                ? options with
                {
                    MaxConcurrentRollouts = clusters,
                }
                : null,
            "log-level" => Enum.TryParse<LogLevel>(value, ignoreCase: true, out var level)
                ? options with
                {
                    LogLevel = level,
                }
                : null,
            "metrics-auth" => bool.TryParse(value, out var need) ? options with { MetricsAuth = need } : null,
            "network-policies" => bool.TryParse(value, out var keep) ? options with { NetworkPolicies = keep } : null,
            "monitoring-namespaces" => options with { MonitoringNamespaces = List(value) },
            _ => Set(options.Platform, name, value) is { } platform ? options with { Platform = platform } : null,
        };

    static PlatformPolicy? Set(PlatformPolicy platform, string name, string value) =>
        name switch
        {
            "allowed-issuers" => platform with { Issuers = Some(value) },
            "allowed-peer-issuers" => platform with { PeerIssuers = List(value) },
            "allowed-dns-suffixes" => platform with { DnsSuffixes = Some(value) },
            "allowed-snapshot-urls" => platform with { SnapshotUrls = List(value) },
            "platform-users" => bool.TryParse(value, out var users) ? platform with { PlatformUsers = users } : null,
            _ => null,
        };

    static string[] List(string value) =>
        value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>None is no limit.</summary>
    static string[]? Some(string value) => List(value) is { Length: > 0 } some ? some : null;

    static int? Port(string value) => int.TryParse(value, out var port) && port is > 0 and < 65536 ? port : null;
}
