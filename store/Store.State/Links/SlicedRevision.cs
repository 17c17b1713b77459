using Store.Protocol.Replicated;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Slicing;

namespace Store.State.Links;

/// <summary>
/// Writes the slices of a large revision that a standby has received from its source. The whole revision is in the
/// link's fragments before the first slice, so the standby completes it even if the source is lost.
/// </summary>
sealed class SlicedRevision(MvccStore store, ReplicationTable table, ClusterReplicator standby)
{
    /// <summary>The revision's changes by sub revision, or <c>null</c> until they have been read.</summary>
    List<ReplicatedChange>? changes;

    public void Begin(List<ReplicatedChange> revision) => changes = revision;

    /// <summary>Writes the next slice. Returns <c>InvalidBatch</c> if a salvage has lost the fragments.</summary>
    public StoreError Continue(SlicedCommand sliced)
    {
        var range = sliced.Remaining[0];
        changes ??= DecodedBatch.TryRead(table.JoinFragments(tenant: 0))?.Changes ?? [];
        if (range.NextSub >= changes.Count)
        {
            End();
            return StoreError.InvalidBatch;
        }
        store.BeginSlice(new RowId(new Revision(sliced.Revision), range.NextSub), sliced.SupersededBytes);
        var end = (int)Math.Min(changes.Count, range.NextSub + (long)sliced.Command.SliceKeys);
        var bytes = 0L;
        for (var sub = range.NextSub; sub < end && bytes < SliceBudget.MaxBytes; sub++)
        {
            standby.WriteKey(changes[sub]);
            bytes += changes[sub].KeyValue.Length;
        }
        range.NextSub = store.EndSlice();
        if (range.NextSub == changes.Count)
        {
            sliced.Remaining.Clear();
            End();
        }
        return StoreError.None;
    }

    void End()
    {
        changes = null;
        table.RemoveFragments(tenant: 0);
    }
}
