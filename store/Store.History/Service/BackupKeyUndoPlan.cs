using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State.History;
using Store.State.Mvcc;

namespace Store.History.Service;

/// <summary>
/// Plans a restore whose old values exist only in backups. The <see cref="Totals"/> and <see cref="Kept"/> properties
/// are complete only after the plan's changes have been enumerated.
/// </summary>
public sealed class BackupKeyUndoPlan(HistoryReader reader, Restore restore)
{
    public long PlannedRevision => restore.PlannedRevision;

    public RestoreTotals Totals { get; } = new();

    /// <summary>The keys that the restore leaves unchanged, each represented by its latest write.</summary>
    public BoundedKeyList<Change> Kept { get; } = new();

    /// <summary>
    /// Returns the keys that can be reverted because they have not changed since the revision being reverted. Keys that
    /// have changed are recorded in <see cref="Kept"/>.
    /// </summary>
    public IEnumerable<KeyVersions> Revertible(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
        {
            var current = reader.Current(change.Key);
            var last = reader.LastWrite(current is null ? ChangeKind.Deleted : ChangeKind.Changed, change.Key);
            // Also check the last write, because a key that the revision deleted may have been recreated and deleted
            // again later.
            if (current?.ModRevision != change.After?.ModRevision || last.Position?.Revision > restore.RevertedRevision)
            {
                Totals.Kept++;
                Kept.Add(last, change.Key.Length);
            }
            else
                yield return new(change.Before, current);
        }
    }

    /// <summary>Returns the changes that the restore must write.</summary>
    /// <param name="keys">The backup version and the current version of each key.</param>
    public async IAsyncEnumerable<Change> ChangesAsync(IAsyncEnumerable<KeyVersions> keys, Revision current)
    {
        await foreach (var key in keys.Where(key => key.Old?.ModRevision != key.New?.ModRevision))
        {
            var keptBefore = Totals.Kept;
            var isLeased = key.Old is { Lease: not 0 } || key.New is { Lease: not 0 };
            var kubernetes = KubernetesKey.Of(key.Key.Span, (key.Old ?? key.New)!.Value.Span);
            var kind = KeyUndoRules.Classify(restore, Totals, kubernetes, key.Old != null, key.New != null, isLeased);
            if (Totals.Kept > keptBefore)
                Kept.Add(reader.LastWrite(ChangeKind.Created, key.Key), key.Key.Length);
            if (kind is null || !key.Differs)
                continue;
            KeyUndoRules.Count(Totals, kind.Value);
            yield return reader.Describe(kind.Value, key.Key, key.New, key.Old, current);
        }
    }
}
