using System.Collections.Frozen;

namespace Store.Config;

/// <summary>
/// Every flag of etcd 3.5 to 3.8 that a manifest or script may pass, with etcd's defaults, and
/// our own.
/// </summary>
static class FlagTable
{
    static readonly IReadOnlyList<Flag> Effective =
    [
        .. ClusterFlags.All,
        .. GeneralFlags.All,
        .. MemoryFlags.All,
        .. FlowControlFlags.All,
        .. CompactionFlags.All,
        .. IntegrityFlags.All,
        .. HttpFlags.All,
        .. TlsFlags.All,
        .. AuthTokenFlags.All,
        .. DiscoveryFlags.All,
        .. LogFlags.All,
        .. AuditFlags.All,
        .. TraceFlags.All,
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
}
