using Google.Protobuf;
using Store.Protocol.Replication;
using Store.Raft;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Membership;

namespace Store.State.Links;

/// <summary>
/// Replaces a cluster's data with a copy. A staged copy is stored in the replicated state until it is complete, so the
/// cluster always has either all of the old data or all of the new data. Only one of them is in memory at a time.
/// </summary>
sealed class CopyRunner(
    IKeyValueEngine engine,
    AppliedBatch rows,
    ClusterTable cluster,
    ReplicationTable table,
    EpochRunner epochs
)
{
    /// <summary>Whether the data must be discarded before another entry is applied.</summary>
    public bool MustReset { get; private set; }

    public StoreError Begin(LinkState link, ClusterCopy copy, LogIndex index)
    {
        link = link.With(changed => changed.Copy = copy);
        if (copy.IsStaged)
            table.Save(link);
        else
            DiscardData(link, index);
        return StoreError.None;
    }

    /// <summary>Stores a batch of a staged copy. The last one discards the old data.</summary>
    public StoreError Stage(LinkState link, ChangeBatch batch, LogIndex index)
    {
        if (cluster.View.IsDiskFull)
            return StoreError.NoSpace;
        if (batch.Auth is not null && AuthStates.TryRead(batch.Auth) is null)
            return StoreError.InvalidBatch;
        rows.Put(Table.Meta, MetaKeys.StagedBatch(link.Link.Copy.StoredBatches), batch.ToByteArray());
        link = link.With(changed => changed.Copy.StoredBatches++);
        if (batch.Revision == 0)
            table.Save(link);
        else
            DiscardData(link, index);
        return StoreError.None;
    }

    /// <summary>Applies the next stored batch, which the reset has written to the engine.</summary>
    public StoreError Install(LinkState link, Func<LinkState, DecodedBatch?, StoreError> apply)
    {
        var key = MetaKeys.StagedBatch(link.Link.Copy.InstalledBatches);
        var batch = engine.Get(Table.Meta, key) is { } row ? DecodedBatch.TryRead(row) : null;
        var error = apply(link.With(changed => changed.Copy.InstalledBatches++), batch);
        if (error == StoreError.None)
            rows.Delete(Table.Meta, key);
        else if (error == StoreError.InvalidBatch)
            Abandon(link);
        return error;
    }

    public StoreError Abandon(LinkState link)
    {
        table.RemoveStagedBatches();
        table.Save(link.With(changed => changed.Copy = null));
        return StoreError.None;
    }

    void DiscardData(LinkState link, LogIndex index)
    {
        var source = link.Link.Copy.Source;
        table.Save(link.Emptied(Lineage.IdentityOf(source)));
        epochs.CopyFrom(source);
        // Two timelines can have the same revision numbers, so each needs its own backup set, as after a restore.
        if (link.IsShadow && source.Epochs[^1] is { Cause: EpochCause.NewTimeline } timeline)
            cluster.SetIncarnation(timeline.Id);
        table.Change(record =>
        {
            record.Gaps.Clear();
            record.Generation = index.Value;
        });
        MustReset = true;
    }
}
