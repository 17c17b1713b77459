using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft;
using Store.State.Keyspaces;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Slicing;

namespace Store.State.Links;

/// <summary>Applies the steps that carry a source's changes, to a standby or to a tenant that is moving here.</summary>
sealed class LinkBatchRunner(
    MvccStore store,
    ClusterTable cluster,
    ReplicationTable table,
    ClusterReplicator standby,
    TenantReplicator receiver,
    SlicedRevision slicedRevision,
    StagedRevision stagedRevision,
    SliceRunner slices,
    CopyRunner copies
)
{
    /// <summary>Stores a fragment, and applies the batch if the fragment is its last.</summary>
    public StoreError Apply(LinkState link, Tenant? tenant, BatchFragment fragment, Command command, LogIndex index)
    {
        if (cluster.View.IsDiskFull)
            return StoreError.NoSpace;
        if (!table.TryAddFragment(link.Tenant, fragment))
            return StoreError.InvalidBatch;
        if (!fragment.IsLast)
            return StoreError.None;
        var error = Receive(link, tenant, DecodedBatch.TryRead(table.JoinFragments(link.Tenant)), command, index);
        if (!slices.IsRunning)
            table.RemoveFragments(link.Tenant);
        return error;
    }

    public StoreError Apply(LinkState link, Tenant? tenant, ChangeBatch batch, Command command, LogIndex index)
    {
        var error = Receive(link, tenant, DecodedBatch.TryRead(batch), command, index);
        // The slices read the batch from the fragments after a restart.
        if (slices.IsRunning && batch.Part is null)
            table.TryAddFragment(link.Tenant, new BatchFragment { Data = batch.ToByteString() });
        return error;
    }

    public StoreError Install(LinkState link, Command command) =>
        copies.Install(link, (advanced, batch) => Apply(advanced, tenant: null, batch, command));

    StoreError Receive(LinkState link, Tenant? tenant, DecodedBatch? decoded, Command command, LogIndex index) =>
        link.IsStaging && decoded is not null
            ? copies.Stage(link, decoded.Batch, index)
            : Apply(link, tenant, decoded, command);

    StoreError Apply(LinkState link, Tenant? tenant, DecodedBatch? decoded, Command command)
    {
        if (decoded is not var (batch, changes))
            return StoreError.InvalidBatch;
        if (cluster.View.IsDiskFull && changes.Count > 0)
            return StoreError.NoSpace;
        var isCopying = link.Link.Stage == LinkStage.Copying;
        var isFollowingStandby = tenant is null && !isCopying;
        var error =
            tenant is not null ? receiver.Apply(batch, changes, link, tenant, command.QuotaBytes)
            : batch.Part is not null ? AddPart(decoded, isCopying, command)
            : isFollowingStandby && decoded.IsOneRevisionAbove(command.SliceKeys) ? StartSlices(decoded, command)
            : standby.Apply(batch, changes, isCopying, command.RetainHistory);
        var revision = isFollowingStandby ? store.Reader.Current : batch.Revision;
        if (error != StoreError.None)
            return error;
        if (revision != 0 && isCopying)
            link = link with
            {
                Link = new Link(link.Link) { Stage = LinkStage.Following, Copy = null },
            };
        table.Save(revision == 0 ? link : link with { Progress = new(link.Progress) { Revision = revision } });
        return StoreError.None;
    }

    StoreError StartSlices(DecodedBatch decoded, Command command)
    {
        var (batch, changes) = decoded;
        var error = standby.PrepareRevision(batch, changes[0].Id.Main, isCopying: false);
        if (error != StoreError.None)
            return error;
        slicedRevision.Begin(changes);
        slices.StartReplicated(command, decoded.Keys(), changes.Count, hasParts: false);
        return StoreError.None;
    }

    StoreError AddPart(DecodedBatch decoded, bool isCopying, Command command)
    {
        if (cluster.View.FeatureLevel < FeatureLevels.LargeState)
            return StoreError.InvalidBatch;
        var error = stagedRevision.Add(decoded, isCopying);
        if (error == StoreError.None && decoded.Batch.Part is { IsLast: true } last)
            slices.StartReplicated(
                command,
                KeySpan.Of(last.Key, last.RangeEnd),
                decoded.Changes[^1].Id.Sub + 1,
                hasParts: true
            );
        return error;
    }
}
