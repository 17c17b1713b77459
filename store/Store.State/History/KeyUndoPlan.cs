using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State.Mvcc;

namespace Store.State.History;

/// <summary>The change that a restore makes to one key.</summary>
/// <param name="Kind">The kind of change. It is <c>Created</c> for a deleted key that is restored.</param>
readonly record struct UndoneKey(ChangedKey Key, ChangeKind Kind);

/// <summary>
/// Determines which keys a restore writes. The plan is computed twice from the same command: once for the preview and
/// once at apply time. It is produced one page at a time with running totals.
/// </summary>
/// <remarks>
/// The plan provides two guarantees. First, the restore never writes a key that has changed since the preview (see
/// <see cref="IsOutdated"/>). Second, it never writes a key that is or was attached to a lease, because that would
/// permanently restore a stale lock or leader election key.
/// </remarks>
public sealed class KeyUndoPlan
{
    const int PageKeys = 1_000;

    readonly RangeReader reader;
    readonly Restore restore;
    readonly ChangedKeyScanner keys;
    readonly BoundedKeyList<UndoneKey> kept = new();

    internal KeyUndoPlan(RangeReader reader, Restore restore)
    {
        this.reader = reader;
        this.restore = restore;
        keys = new(reader, restore.Key.Memory, restore.RangeEnd.Memory, restore.ToRevision, reader.Current);
    }

    public RestoreTotals Totals { get; internal init; } = new();

    /// <inheritdoc cref="ChangedKeyScanner.NextKey"/>
    internal ReadOnlyMemory<byte>? NextKey => keys.NextKey;

    /// <summary>An upper bound on the size of the old and current values that were read, in bytes.</summary>
    internal long ReadBytes { get; private set; }

    /// <summary>
    /// The keys that the restore leaves unchanged. Each entry also records how the key has changed since the target
    /// revision.
    /// </summary>
    internal IReadOnlyList<UndoneKey> Kept => kept.First;

    /// <summary>The number of quota bytes that the restore needs.</summary>
    public long Cost { get; private set; }

    /// <summary>The index memory of the keys that the restore creates, in bytes.</summary>
    internal long ResidentBytes { get; private set; }

    /// <summary>The memory that the events of the restore need if they are all held at once, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// The number of keys that were examined and the size of their old values, including keys that are left unchanged.
    /// Every member repeats this work when it applies the restore.
    /// </summary>
    public (long Keys, long Bytes) Examined { get; private set; }

    /// <summary>Whether the restore would write a key that stores a Kubernetes object.</summary>
    public bool WritesKubernetesObjects { get; private set; }

    /// <summary>Whether the restore would write a key that has changed since the user confirmed the plan.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Adds the next page of keys to the totals. Returns <c>false</c> after the last page.</summary>
    public bool Advance() => Next(PageKeys) is not null;

    /// <summary>Returns the next page of keys to write, or <c>null</c> after the last page.</summary>
    internal List<UndoneKey>? Next(int maxKeys)
    {
        var page = keys.Next(maxKeys);
        if (page.Count == 0)
            return null;
        var restored = new List<UndoneKey>(page.Count);
        foreach (var key in page)
        {
            var oldRow = key.Existed ? reader.LoadPinned(key.Entry.Found(key.Before)) : default;
            Examined = (Examined.Keys + 1, Examined.Bytes + oldRow.Length);
            ReadBytes += oldRow.Length + key.Entry.Change.ValueBytes;
            var keptBefore = Totals.Kept;
            var kubernetes = KubernetesKeyOf(key, oldRow);
            if (Classify(key, oldRow, kubernetes) is { } kind)
            {
                WritesKubernetesObjects |= kubernetes is not null;
                restored.Add(Include(key, oldRow, kind));
            }
            else if (Totals.Kept > keptBefore)
                kept.Add(new(key, KindOfKept(key)), key.Entry.Key.Length);
        }
        return restored;
    }

    /// <summary>Identifies a Kubernetes object. The row of a newer key is read only if its key has the form.</summary>
    KubernetesKey? KubernetesKeyOf(ChangedKey key, ReadOnlyMemory<byte> oldRow)
    {
        if (!key.Existed && (!key.Exists || KubernetesKey.Guess(key.Entry.Key) is null))
            return null;
        var row = key.Existed ? oldRow : reader.LoadPinned(key.Entry.Found(key.After));
        return KubernetesKey.Of(key.Entry.Key, Row.Fields(row.Span).Value);
    }

    /// <summary>Returns the change to make to a key, or <c>null</c> if the key is left unchanged.</summary>
    ChangeKind? Classify(ChangedKey key, ReadOnlyMemory<byte> oldRow, KubernetesKey? kubernetes)
    {
        if (restore.RevertedRevision != 0 && key.After.Main.Value != restore.RevertedRevision)
        {
            // Count a key only if the revision being undone changed it, because permissions were not checked for any
            // other keys.
            if (key.Entry.ChangedBy(restore.RevertedRevision))
                Totals.Kept++;
            return null;
        }
        var isLeased =
            (key.Exists && key.Entry.Change.Lease != 0) || (key.Existed && Row.Fields(oldRow.Span).Lease != 0);
        var kind = KeyUndoRules.Classify(restore, Totals, kubernetes, key.Existed, key.Exists, isLeased);
        if (kind != ChangeKind.Changed)
            return kind;
        var currentRow = reader.LoadPinned(key.Entry.Found(key.After));
        return Row.Fields(currentRow.Span).Value.SequenceEqual(Row.Fields(oldRow.Span).Value)
            ? null
            : ChangeKind.Changed;
    }

    ChangeKind KindOfKept(ChangedKey key) =>
        !key.Exists ? ChangeKind.Deleted
        : restore.RevertedRevision != 0 ? ChangeKind.Changed
        : ChangeKind.Created;

    UndoneKey Include(ChangedKey key, ReadOnlyMemory<byte> oldRow, ChangeKind kind)
    {
        IsOutdated |= restore.PlannedRevision != 0 && key.After.Main.Value > restore.PlannedRevision;
        Bytes += ResponseCost.ForRow(oldRow.Length);
        if (kind != ChangeKind.Deleted)
        {
            var fields = Row.Fields(oldRow.Span);
            Cost += SpaceUsage.CostOf(fields.Key.Length, fields.Value.Length);
        }
        if (kind == ChangeKind.Created)
            ResidentBytes += ResidentCost.ForLiveKey(key.Entry.KeyBytes, lease: 0);
        KeyUndoRules.Count(Totals, kind);
        return new(key, kind);
    }
}
