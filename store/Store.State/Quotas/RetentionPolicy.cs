using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Quotas;

/// <summary>
/// Decides which history to remove ahead of its retention period. The keyspace with the most history loses the older
/// half of it, so a tenant that writes heavily cannot erase the history of the others.
/// </summary>
/// <remarks>
/// A tenant's history has no quota, so the tenant is compacted if necessary. Outside tenants, uncompacted history
/// counts toward the cluster's quota, and it is compacted only to free memory and only if the administrator has enabled
/// automatic compaction.
/// </remarks>
/// <param name="MaxBytes">The limit for tenants' history plus the retained history of all other keys.</param>
/// <param name="MaxResidentBytes">See <see cref="StateOptions.MaxResidentBytes"/>.</param>
/// <param name="AutoCompacts">Whether automatic compaction is enabled.</param>
public sealed record RetentionPolicy(long MaxBytes, long MaxResidentBytes, bool AutoCompacts)
{
    /// <summary>The bytes by which the history may exceed <see cref="MaxBytes"/> while a standby needs it.</summary>
    public long StandbyBytes { get; init; }

    /// <summary>Returns the size of the history that counts toward <see cref="MaxBytes"/>.</summary>
    public static long RetainedBytes(StateView view) =>
        view.Usage.Sum(each =>
            each.Value.History.BytesUpTo(each.Key == 0 ? view.CompactionPoints.At([]) : long.MaxValue)
        );

    /// <summary>Returns an upper bound for the history of which <see cref="RetainedBytes"/> is an estimate.</summary>
    public static long MaxRetainedBytes(StateView view) =>
        view.Usage.Sum(each =>
            each.Value.History.MaxBytesUpTo(each.Key == 0 ? view.CompactionPoints.At([]) : long.MaxValue)
        );

    /// <summary>
    /// Returns the command that removes compacted history up to a revision, or <c>null</c> if there is none. History
    /// that a standby needs does not expire.
    /// </summary>
    public static TrimHistory? Expire(StateView view, long revision) =>
        ExpireAll(view, Math.Min(revision, view.Replication.OldestSlot));

    static TrimHistory? ExpireAll(StateView view, long revision) =>
        view.HistoryFloors.Max(view.CompactionPoints.Min(RevisionMap.Uniform(revision))) == view.HistoryFloors
            ? null
            : new() { Revision = revision };

    /// <summary>Returns the next command that frees space, or <c>null</c> if there is enough.</summary>
    /// <param name="recent">
    /// Returns a revision that is a few seconds old. Watchers and the backup agent may not have read later history yet,
    /// and a gap would end the incremental backups of all tenants. A tenant that fills the memory sooner must therefore
    /// wait (see <see cref="StatePressure.OutrunsTrimming"/>).
    /// </param>
    public TrimHistory? TrimUnderPressure(StateView view, Func<long> recent)
    {
        var slot = view.Replication.OldestSlot;
        var trim = NextTrim(view, recent);
        if (trim is null || trim.Revision <= slot)
            return trim;
        if ((trim.HasKeyspace ? UpTo(slot, trim.Clone(), view) : Expire(view, slot)) is { } unneeded)
            return unneeded;
        var hasRoom =
            RetainedBytes(view) - StandbyBytes <= MaxBytes && StatePressure.CanRetainHistory(view, MaxResidentBytes);
        return hasRoom || slot >= recent() ? null : new TrimHistory(trim) { ReleaseSlotsBelow = slot + 1 };
    }

    TrimHistory? NextTrim(StateView view, Func<long> recent)
    {
        // Memory that a running compaction is about to free still counts as used.
        if (!view.IsCompacting && !StatePressure.CanRetainHistory(view, MaxResidentBytes))
        {
            var compactsShared = AutoCompacts && StatePressure.CompactionTarget(view, MaxResidentBytes) is not null;
            var compactsTenants = StatePressure.IsHistoryWorthCompacting(view, MaxResidentBytes);
            if (Largest(view, MemoryPerByte(view), compactsShared, compactsTenants) is { } trim)
                return trim.Keyspace == 0 ? trim : UpTo(recent(), trim, view);
            // Small remainders are below the resolution of the ledgers.
            if (ExpireAll(view, view.Auth.Tenants.IsInUse ? recent() : view.Revision.Value) is { } rest)
                return rest;
        }
        if (
            RetainedBytes(view) <= MaxBytes
            || Largest(view, _ => 1, compactsShared: false, compactsTenants: true) is not { } next
        )
            return null;
        return UpTo(recent(), next, view);
    }

    static TrimHistory? UpTo(long revision, TrimHistory trim, StateView view)
    {
        trim.Revision = Math.Min(trim.Revision, revision);
        return trim.Revision > view.HistoryFloors.At(FirstKey(view, trim.Keyspace)) ? trim : null;
    }

    /// <summary>
    /// Returns the memory that one byte of a keyspace's history uses. It is high for deleted keys and for small values.
    /// </summary>
    static Func<uint, double> MemoryPerByte(StateView view)
    {
        var outsideTenants = view.KeyMemory.NominalHistoryBytes - view.HistoryMemory.Values.Sum();
        return id => (double)view.HistoryMemory.GetValueOrDefault(id, outsideTenants) / view.UsageOf(id).History.Bytes;
    }

    /// <param name="costPerByte">The amount of the scarce resource that a byte of a keyspace's history uses.</param>
    static TrimHistory? Largest(
        StateView view,
        Func<uint, double> costPerByte,
        bool compactsShared,
        bool compactsTenants
    )
    {
        var largest = default(TrimHistory);
        var most = 0.0;
        foreach (var (id, usage) in view.Usage)
        {
            // A running restore holds the history that it reads.
            if (usage.History.Bytes == 0 || view.Auth.Tenants.Find(id)?.State == TenantState.Restoring)
                continue;
            var compacts = id == 0 ? compactsShared : compactsTenants;
            var upTo = compacts ? view.Revision.Value : view.CompactionPoints.At(FirstKey(view, id));
            var bytes = usage.History.BytesUpTo(upTo);
            var cost = bytes * costPerByte(id);
            if (cost <= most)
                continue;
            var revision = Math.Min(upTo, usage.History.RevisionToFree((bytes + 1) / 2));
            largest = new()
            {
                Keyspace = id,
                Revision = revision,
                Compact = compacts,
            };
            most = cost;
        }
        return largest;
    }

    static ReadOnlySpan<byte> FirstKey(StateView view, uint keyspace) =>
        keyspace == 0 ? [] : view.Auth.Tenants.KeysOf(keyspace).From.Span;
}
