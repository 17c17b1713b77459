using Store.Protocol.History;
using Store.Protocol.Replicated;

namespace Store.State;

/// <summary>What a restore does to one key.</summary>
/// <param name="Kind">Created for one that is put back.</param>
readonly record struct RestoredKey(ChangedKey Key, ChangeKind Kind);

/// <summary>
/// Which keys a restore writes: made from a view to show it, and again from the same command when it is applied. A page
/// at a time, with the sums so far.
/// </summary>
/// <remarks>
/// What people must be able to rely on: a key that has changed since the plan was shown is never written
/// (<see cref="IsOutdated"/>), and neither is one that hangs on a lease, now or then. It would be a lock or a leader
/// that is dead, back for good.
/// </remarks>
public sealed class RestorePlan
{
    const int PageKeys = 1_000;

    readonly RangeReader reader;
    readonly Restore restore;
    readonly ChangedKeyScanner keys;
    readonly BoundedKeyList<RestoredKey> kept = new();

    internal RestorePlan(RangeReader reader, Restore restore)
    {
        this.reader = reader;
        this.restore = restore;
        keys = new(reader, restore.Key.Memory, restore.RangeEnd.Memory, restore.ToRevision, reader.Current);
    }

    public RestoreTotals Totals { get; } = new();

    /// <summary>With the kind of what was done to them since.</summary>
    internal IReadOnlyList<RestoredKey> Kept => kept.First;

    /// <summary>What the quota needs to have room for.</summary>
    public long Cost { get; private set; }

    /// <summary>What applying it takes in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>A key would be written that a Kubernetes keeps an object under.</summary>
    public bool WritesObjects { get; private set; }

    /// <summary>A key would be written that has changed since the plan that was agreed to.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Goes through all of it, for the sums.</summary>
    public void Measure()
    {
        while (Next(PageKeys) is not null) { }
    }

    /// <summary>The next keys to write; null after the last.</summary>
    internal List<RestoredKey>? Next(int keysMax)
    {
        var page = keys.Next(keysMax);
        if (page.Count == 0)
            return null;
        var restored = new List<RestoredKey>(page.Count);
        foreach (var key in page)
        {
            var then = key.Existed ? reader.LoadPinned(key.Entry.Found(key.Before)) : default;
            var keptBefore = Totals.Kept;
            if (Classify(key, then) is { } kind)
                restored.Add(Take(key, then, kind));
            else if (Totals.Kept > keptBefore)
                kept.Add(new(key, KindOfKept(key)), key.Entry.Key.Length);
        }
        return restored;
    }

    /// <summary>Null for a key that stays as it is.</summary>
    ChangeKind? Classify(ChangedKey key, ReadOnlyMemory<byte> then)
    {
        if (restore.UndoneRevision != 0 && key.After.Main.Value != restore.UndoneRevision)
        {
            // Those of HistoryReader.KeysOf: for other keys nobody was asked for a right.
            if (key.Entry.ChangedBy(restore.UndoneRevision))
                Totals.Kept++;
            return null;
        }
        var isLeased = (key.Exists && key.Entry.Change.Lease != 0) || (key.Existed && Row.Fields(then.Span).Lease != 0);
        var kind = RestoreRules.Classify(restore, Totals, key.Entry.Key, key.Existed, key.Exists, isLeased);
        if (kind != ChangeKind.Changed)
            return kind;
        var now = reader.LoadPinned(key.Entry.Found(key.After));
        return Row.Fields(now.Span).Value.SequenceEqual(Row.Fields(then.Span).Value) ? null : ChangeKind.Changed;
    }

    ChangeKind KindOfKept(ChangedKey key) =>
        !key.Exists ? ChangeKind.Deleted
        : restore.UndoneRevision != 0 ? ChangeKind.Changed
        : ChangeKind.Created;

    RestoredKey Take(ChangedKey key, ReadOnlyMemory<byte> then, ChangeKind kind)
    {
        IsOutdated |= restore.PlannedRevision != 0 && key.After.Main.Value > restore.PlannedRevision;
        WritesObjects |= KubernetesKeys.Contains(key.Entry.Key);
        Bytes += ResponseCost.Of(then.Length);
        if (kind != ChangeKind.Deleted)
        {
            var fields = Row.Fields(then.Span);
            Cost += SpaceUsage.CostOf(fields.Key.Length, fields.Value.Length);
        }
        RestoreRules.Count(Totals, kind);
        return new(key, kind);
    }
}
