using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>spec.server as flags of the store. What the spec leaves out is left out here, so that a store's new default
/// reaches clusters with its image and no operator restarts members by learning a new option.</summary>
static class ServerArguments
{
    /// <summary>The store's own quota.</summary>
    const long DefaultQuota = 2L << 30;

    /// <summary>The log and the files that compaction is about to free need room beside the live bytes.</summary>
    public static decimal QuotaMost(decimal size) => size * 4 / 5;

    /// <param name="held">Bytes of the smallest volume that a member has; null when there is none yet.</param>
    public static List<string> Of(StoreClusterSpec spec, decimal? held = null)
    {
        var arguments = new List<string>();
        void Add(string flag, object? value)
        {
            if (value is not null)
                arguments.Add($"--{flag}={value}");
        }

        Add("quota-backend-bytes", Quota(spec, held));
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
            Add("auto-compaction-retention", Lifetime.Words(server.AutoCompaction?.RetainSeconds ?? Retention(spec)));
        }

        Add("snapshot-catchup-entries", server.SnapshotCatchUpEntries);
        Add("max-request-bytes", Bytes(server.MaxRequestSize));
        Add("max-txn-ops", server.MaxTxnOps);
        Add("log-level", server.LogLevel?.ToLowerInvariant());
        arguments.AddRange(server.ExtraArgs ?? []);
        return arguments;
    }

    /// <summary>An hour is far behind kube-apiserver, which compacts every five minutes. History must also outlast the
    /// interval of incremental backups, or point-in-time recovery would have gaps.</summary>
    static int Retention(StoreClusterSpec spec) => Math.Max(3600, 2 * (spec.Backup?.DeltaIntervalSeconds ?? 0));

    /// <summary>As the spec says, as far as it fits into the volumes that are there: they may have yet to grow, or
    /// cannot. Else half of a volume that is too small for the store's own quota: its disk would be full before the
    /// quota speaks.</summary>
    static long? Quota(StoreClusterSpec spec, decimal? held)
    {
        var wanted = spec.Storage.Size.ToResourceQuantity().ToDecimal();
        var size = Math.Min(wanted, held ?? wanted);
        return Bytes(spec.Server?.Quota) is { } quota ? (long)Math.Min(quota, QuotaMost(size))
            : (long)size / 2 is var half and < DefaultQuota ? half
            : null;
    }

    static long? Bytes(Quantity? quantity) =>
        quantity is { } value ? (long)value.ToResourceQuantity().ToDecimal() : null;
}
