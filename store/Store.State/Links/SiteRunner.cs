using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Applies what a cluster learns about its sites. See <see cref="SiteExchange"/>.</summary>
sealed class SiteRunner(
    MvccStore store,
    AuthTable auth,
    ReplicationTable table,
    EpochRunner epochs,
    FailoverRunner failover
)
{
    ReplicationView View => table.View;

    /// <summary>Whether the data was restored before it first had sites, and has not forked since.</summary>
    bool IsRestoredWithoutSites =>
        View.Epochs is [{ Cause: EpochCause.Restore or EpochCause.Salvage }, ..]
        && View.Epochs.Where(epoch => epoch.Rank is not null).DistinctBy(epoch => epoch.Rank.ForkId).Count() == 1;

    /// <summary>
    /// Creates the cluster's link. Returns <c>NoLeader</c> until the data has an identity, and <c>LinkBusy</c> if it
    /// belongs to another site, such as a copy of the primary's disks.
    /// </summary>
    public StoreError Join(JoinSites join)
    {
        var link = View.Cluster;
        if (link is not null && link.Link.Site != join.Site && View.Epochs.Count > 0)
            return StoreError.LinkBusy;
        if (link is null)
        {
            var isEmpty = store.Revision == Revision.Initial.Value && auth.View.Tenants.All.IsEmpty;
            if (isEmpty)
                table.Change(record => record.Epochs.Clear());
            else if (View.Epochs is [.., { Id: not 0 } last])
                RankServingEpoch(last, join);
            else
                return StoreError.NoLeader;
            var stage = isEmpty ? LinkStage.Copying : LinkStage.Monitoring;
            link = LinkState.New(tenant: 0, new Link { Id = join.Link, Stage = stage });
        }
        // A retried command must not restore an earlier instance, which another site may have found to be replaced.
        var instance = unchecked(link.Link.Instance + join.Link);
        table.Save(link.With(changed => (changed.Site, changed.Instance) = (join.Site, instance)));
        table.RemoveSlots(slot => !join.Others.Contains(slot.Site));
        return StoreError.None;
    }

    /// <summary>Records a later promotion. A primary steps down, and keeps its data.</summary>
    public StoreError Supersede(DetectedPromotion promotion)
    {
        var successor = promotion.Epochs;
        if (View.Cluster is null || successor is not [.., var epoch] || !Ranks.Outranks(epoch, View.Latest))
            return StoreError.None;
        // The promotion may be that of a retired site. The rules of a repair find out whether it still has a primary.
        var isRepair = IsRestoredWithoutSites && !Lineage.AreRelated(View.Epochs, successor);
        if (isRepair && View.OwnsEpoch && promotion.Next is { } next)
            epochs.Repair(next, EpochCause.Restore);
        table.Change(record =>
        {
            record.Successor.Clear();
            record.Successor.Add(successor);
            record.Fence = null;
        });
        var link = View.Cluster.WithoutSwitchover($"site {epoch.Site} was promoted in the meantime");
        // A repaired cluster may be the one that was promoted, so it diverges only from a primary that responds.
        if (
            !isRepair
            && View is { IsCopying: false, Epochs: [.., { Rank: not null }] }
            && link.Link.Divergence?.Reason != ProblemReason.HashMismatch
            && Lineage.FindDivergence(View.Epochs, epochs.Position, successor) is { } divergence
        )
            link = link.Diverged(divergence);
        table.Interrupt(link.With(changed => changed.Consent = null));
        return StoreError.None;
    }

    public StoreError RollBack(DetectedRollback rollback)
    {
        if (rollback.Next is { } next && SiteExchange.HasLost(View, epochs.Position, rollback))
            epochs.Repair(next, EpochCause.Rollback);
        return StoreError.None;
    }

    public StoreError StepDown(DetectedDuplicate duplicate)
    {
        if (duplicate.Next is { } next && View.OwnsEpoch && View.Latest?.Id == duplicate.Epoch)
            epochs.Repair(next, EpochCause.Duplicate);
        return StoreError.None;
    }

    public StoreError FenceMoved(IEnumerable<uint> tenants, LogIndex index)
    {
        if (View.Role == ClusterRole.Primary)
            failover.FenceMoved(tenants, index);
        return StoreError.None;
    }

    public StoreError Retain(Slot slot)
    {
        if (View is { OwnsEpoch: true, Cluster: not null })
            table.SetSlot(slot);
        return StoreError.None;
    }

    /// <summary>
    /// Lets a cluster that was serving without sites continue, with the rank of new data. One that has just been
    /// repaired gets no rank, so that it waits. A clone of another site's data gets a new identity. It ranks below
    /// the original, but above the primaries that the original had replaced.
    /// </summary>
    void RankServingEpoch(Epoch last, JoinSites join)
    {
        var isRepair = last is { Rank: null, Cause: not (EpochCause.Creation or EpochCause.Switchover) };
        if (last.Site == join.Site || (isRepair && store.Revision == last.InitialRevision))
            return;
        var isClone = View.Latest is not null;
        var ranked = isClone
            ? new Epoch(last)
            {
                Id = join.Link,
                Number = 0,
                Cause = EpochCause.Restore,
            }
            : last.Clone();
        ranked.Site = join.Site;
        ranked.Rank = new Rank
        {
            ForkRevision = View.Latest?.Rank.ForkRevision ?? 0,
            ForkTimeMs = join.TimeMs,
            ForkId = ranked.Id,
        };
        table.Change(record =>
        {
            record.Epochs[^1] = ranked;
            while (isClone && record.Epochs.Count > 1)
                record.Epochs.RemoveAt(0);
        });
    }
}
