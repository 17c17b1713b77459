using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>
/// Receives a revision that does not fit into a standby's memory. Its parts stay on disk until the last one has
/// arrived, so the standby applies all of them or none, even if the source is lost. Each slice then writes one part.
/// </summary>
sealed class StagedRevision(IKeyValueEngine engine, MvccStore store, ReplicationTable table, ClusterReplicator standby)
{
    /// <summary>Whether the last part belongs to the current entry, and therefore is not in the engine yet.</summary>
    bool isUnwritten;

    /// <summary>
    /// Stores a part and applies its users and leases. After the last part, the revision is the next one, and its
    /// slices must be started. Returns <c>InvalidBatch</c> without changing anything if the part does not fit.
    /// </summary>
    public StoreError Add(DecodedBatch part, bool isCopying)
    {
        var (batch, changes) = part;
        if (!part.IsWithinOneRevision || changes[0].Id.Main.Value <= store.Revision)
            return StoreError.InvalidBatch;
        var error = batch.Part.IsLast
            ? standby.PrepareRevision(batch, changes[0].Id.Main, isCopying)
            : standby.Apply(batch, changes: [], isCopying, retainsHistory: true);
        if (error != StoreError.None)
            return error;
        table.AddRevisionPart(new ChangeBatch { Changes = batch.Changes, Part = batch.Part }, changes[0].Id.Sub);
        isUnwritten = batch.Part.IsLast;
        return StoreError.None;
    }

    /// <summary>Writes the next part. Returns <c>InvalidBatch</c> if a salvage has lost it.</summary>
    public StoreError Continue(SlicedCommand sliced)
    {
        if (isUnwritten)
        {
            isUnwritten = false;
            return StoreError.None;
        }
        var range = sliced.Remaining[0];
        if (
            ReadPart(range.NextSub) is not ({ Part: { } part }, [var first, ..] changes)
            || first.Id.Main.Value != sliced.Revision
        )
        {
            End();
            return StoreError.InvalidBatch;
        }
        range.NextSub = Write(changes, sliced.SupersededBytes);
        if (part.IsLast)
        {
            sliced.Remaining.Clear();
            End();
        }
        return StoreError.None;
    }

    DecodedBatch? ReadPart(int fromSub) =>
        engine
            .Scan(Table.Meta, MetaKeys.RevisionPart(fromSub), MetaKeys.EndOf(MetaKeys.RevisionParts))
            .Select(row => DecodedBatch.TryRead(row.Value))
            .FirstOrDefault();

    /// <summary>Returns the next sub revision. A copy lacks those that compaction has removed.</summary>
    int Write(List<ReplicatedChange> changes, long supersededBytes)
    {
        store.BeginSlice(changes[0].Id, supersededBytes);
        for (var i = 0; i < changes.Count; i++)
        {
            if (i > 0 && changes[i].Id.Sub != changes[i - 1].Id.Sub + 1)
            {
                store.EndSlice();
                store.BeginSlice(changes[i].Id, supersededBytes);
            }
            standby.WriteKey(changes[i]);
        }
        return store.EndSlice();
    }

    void End()
    {
        table.RemoveRevisionParts();
        table.RemoveFragments(tenant: 0);
    }
}
