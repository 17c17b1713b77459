using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>
/// Translates spec.server into the store's flags. Unset fields produce no flag. As a result, a changed default in the
/// store takes effect when the image is updated, and upgrading to an operator that supports a new option does not
/// restart members.
/// </summary>
static class ServerArguments
{
    /// <summary>The store's default quota, in bytes.</summary>
    const long DefaultQuota = 2L << 30;

    /// <summary>Returns the flags for a spec.</summary>
    /// <param name="smallestVolume">
    /// The size in bytes of the smallest member volume, or <c>null</c> if no volume exists yet.
    /// </param>
    public static List<string> Build(StoreClusterSpec spec, decimal? smallestVolume = null)
    {
        var arguments = new List<string>();
        void Add(string flag, object? value)
        {
            if (value is not null)
                arguments.Add($"--{flag}={value}");
        }

        Add("quota-backend-bytes", Quota(spec, smallestVolume));
        var server = spec.Server ?? new();
        Add("heartbeat-interval", server.HeartbeatIntervalMs);
        Add("election-timeout", server.ElectionTimeoutMs);
        if (server.AutoCompaction is { RetainRevisions: { } revisions })
        {
            Add("auto-compaction-mode", "revision");
            Add("auto-compaction-retention", revisions);
        }
        else if (server.AutoCompaction is not { Disabled: true })
        {
            Add("auto-compaction-mode", "periodic");
            Add("auto-compaction-retention", Lifetime.Format(server.AutoCompaction?.RetainSeconds ?? Retention(spec)));
        }

        Add("history-retention", server.HistoryRetention?.Seconds is { } seconds ? Lifetime.Format(seconds) : null);
        Add("history-retention-bytes", Bytes(server.HistoryRetention?.MaxSize));
        Add("snapshot-catchup-entries", server.SnapshotCatchUpEntries);
        Add("max-request-bytes", Bytes(server.MaxRequestSize));
        Add("max-txn-ops", server.MaxTxnOps);
        Add("log-level", server.LogLevel?.ToLowerInvariant());
        arguments.AddRange(server.ExtraArgs ?? []);
        return arguments;
    }

    /// <summary>Returns the flags with which a restore checks that the members can hold the data.</summary>
    public static IEnumerable<string> Capacity(StoreClusterSpec spec) =>
        [
            $"--quota-backend-bytes={Quota(spec, smallestVolume: null) ?? DefaultQuota}",
            .. (spec.Server?.ExtraArgs ?? []).Where(flag =>
                flag.StartsWith("--memory-budget=", StringComparison.Ordinal)
            ),
        ];

    /// <summary>
    /// Returns the default history retention in seconds. The minimum is one hour, which is far longer than the
    /// five-minute compaction interval of kube-apiserver. The retention must also exceed the incremental backup
    /// interval, or point-in-time recovery would have gaps.
    /// </summary>
    static int Retention(StoreClusterSpec spec) => Math.Max(3600, 2 * (spec.Backup?.IncrementalIntervalSeconds ?? 0));

    /// <summary>
    /// Returns the quota from the spec, capped to half the current volumes, because a member that receives a snapshot
    /// holds two copies. The cap is needed because the volumes may not have been expanded yet or may not be expandable.
    /// It also applies to the store's default quota.
    /// </summary>
    static long? Quota(StoreClusterSpec spec, decimal? smallestVolume)
    {
        var desired = spec.Storage.Size.ToResourceQuantity().ToDecimal();
        var half = (long)Math.Min(desired, smallestVolume ?? desired) / 2;
        return Bytes(spec.Server?.Quota) is { } quota ? Math.Min(quota, half)
            : half < DefaultQuota ? half
            : null;
    }

    static long? Bytes(Quantity? quantity) =>
        quantity is { } value ? (long)value.ToResourceQuantity().ToDecimal() : null;
}
