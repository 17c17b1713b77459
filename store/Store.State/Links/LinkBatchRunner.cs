using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Applies the steps that carry a source's changes, to a standby or to a tenant that is moving here.</summary>
sealed class LinkBatchRunner(
    MvccStore store,
    ClusterTable cluster,
    ReplicationTable table,
    ClusterReplicator standby,
    TenantReplicator receiver
)
{
    public StoreError Apply(LinkState link, Tenant? tenant, BatchFragment fragment, Command command)
    {
        if (cluster.View.IsDiskFull)
            return StoreError.NoSpace;
        if (!table.TryAddFragment(link.Tenant, fragment))
            return StoreError.InvalidBatch;
        try
        {
            return fragment.IsLast
                ? Apply(link, tenant, ChangeBatch.Parser.ParseFrom(table.TakeFragments(link.Tenant)), command)
                : StoreError.None;
        }
        catch (InvalidProtocolBufferException)
        {
            return StoreError.InvalidBatch;
        }
    }

    public StoreError Apply(LinkState link, Tenant? tenant, ChangeBatch batch, Command command)
    {
        if (TryRead(batch) is not { } changes)
            return StoreError.InvalidBatch;
        if (cluster.View.IsDiskFull && changes.Count > 0)
            return StoreError.NoSpace;
        var isCopying = link.Link.Stage == LinkStage.Copying;
        var error = tenant is null
            ? standby.Apply(batch, changes, isCopying, command.RetainHistory)
            : receiver.Apply(batch, changes, link, tenant, command.QuotaBytes);
        var revision = tenant is null && !isCopying ? store.Revision : batch.Revision;
        if (error != StoreError.None || revision == 0)
            return error;
        link = isCopying ? link.With(changed => changed.Stage = LinkStage.Following) : link;
        table.Save(link with { Progress = new(link.Progress) { Revision = revision } });
        return StoreError.None;
    }

    static List<ReplicatedChange>? TryRead(ChangeBatch batch)
    {
        try
        {
            return batch.Revision is >= 0 and <= Revision.MaxValue && LeaseReplicator.AreValid(batch)
                ? ChangeCodec.Read(batch.Changes)
                : null;
        }
        catch (BackendFormatException)
        {
            return null;
        }
    }
}
