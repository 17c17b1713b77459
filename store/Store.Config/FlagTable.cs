using System.Collections.Frozen;

namespace Store.Config;

/// <summary>
/// Lists all member flags: those of etcd 3.5 to 3.8, with etcd's defaults, and those specific to StoreCluster.
/// </summary>
public static class FlagTable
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
        .. SiteFlags.All,
        .. ShadowFlags.All,
        .. CopyFlags.All,
        .. LogFlags.All,
        .. AuditFlags.All,
        .. TraceFlags.All,
    ];

    /// <summary>The flags that have dropped their "experimental-" prefix since etcd 3.5.</summary>
    static readonly string[] Graduated =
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

    public static readonly IReadOnlyList<Flag> All = [.. Effective, .. IgnoredFlags.All, .. DeprecatedAliases()];

    public static readonly FrozenDictionary<string, Flag> ByName = All.ToFrozenDictionary(
        f => f.Name,
        StringComparer.Ordinal
    );

    /// <summary>The flags that configure a member and can also be set through environment variables.</summary>
    public static IEnumerable<Flag> Settings => All.Where(flag => flag.Name is not ("version" or "help"));

    /// <summary>The flags that the help lists.</summary>
    public static IEnumerable<Flag> Documented => Effective.Where(flag => flag.UnsupportedReason is null);

    static IEnumerable<Flag> DeprecatedAliases() =>
        Effective
            .Concat(IgnoredFlags.All)
            .Where(flag => Graduated.Contains(flag.Name))
            .Select(flag => flag with { Name = "experimental-" + flag.Name, NewName = flag.Name });

    /// <summary>
    /// Returns the known flag with the smallest edit distance from <paramref name="name"/>, or <c>null</c> if no flag
    /// is similar.
    /// </summary>
    public static string? Nearest(string name) =>
        Spelling.Nearest(name, All.Select(flag => flag.Name), Math.Max(3, name.Length / 2));
}
