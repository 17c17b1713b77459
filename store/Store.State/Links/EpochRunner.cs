using Store.Protocol.Replication;
using Store.Raft;
using Store.State.Keyspaces;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Changes the cluster's epochs, when it is promoted or takes over the epochs of its source.</summary>
sealed class EpochRunner(
    MvccStore store,
    ClusterTable cluster,
    ReplicationTable table,
    LeaseReplicator leases,
    FailoverRunner failover
)
{
    /// <summary>Promotes the cluster without the source's consent.</summary>
    public StoreError FailOver(Epoch epoch, LogIndex index)
    {
        if (table.View.Role == ClusterRole.Primary || table.View.IsCopying)
            return KeyspaceState.OfCluster(table.View).Writes;
        var sourceRevision = table.View.Cluster?.Progress.SourceRevision ?? 0;
        Start(new Epoch(epoch) { Forced = true });
        failover.FailOver(sourceRevision, index);
        return StoreError.None;
    }

    /// <summary>Makes the cluster the primary of a new epoch.</summary>
    public void Start(Epoch epoch)
    {
        var link = table.View.Cluster;
        var earlier = EpochsToContinue();
        var started = new Epoch(epoch)
        {
            Number = (ulong)earlier.Count,
            StartRevision = store.Revision,
            StartRevisionTimeMs = link?.Progress.RevisionTimeMs ?? 0,
        };
        SetEpochs([.. earlier, started]);
        if (link is not null)
        {
            var promoted = new Link
            {
                Id = link.Link.Id,
                Source = link.Link.Source,
                WasPromoted = true,
            };
            table.Save(LinkState.New(tenant: 0, promoted) with { Sequence = link.Sequence + 1 });
            table.RemoveFragments(tenant: 0);
        }
        leases.Release(tenant: 0);
    }

    /// <summary>
    /// Takes over the source's epochs. Moves into this cluster end, because a standby's tenants follow its source. They
    /// must be started again at the new primary.
    /// </summary>
    public void CopyFrom(SourceInfo source)
    {
        SetEpochs(source.Epochs);
        foreach (var tenant in table.View.Links.Keys.Where(tenant => tenant != 0))
            table.Remove(tenant);
    }

    /// <summary>Follows a source with newer epochs from the current revision, without a copy.</summary>
    public StoreError Adopt(LinkState link, SourceInfo source)
    {
        var epochs = Lineage.Of(table.View, cluster.View);
        if (
            table.View.Role == ClusterRole.Primary
            || Lineage.Compare(epochs, source.Epochs) != LineageRelation.Newer
            || Lineage.Fork(epochs, source.Epochs) < store.Revision
        )
            return StoreError.LinkChanged;
        CopyFrom(source);
        var progress = new LinkProgress(link.Progress)
        {
            Revision = store.Revision,
            SourceRevision = source.Revision,
            Problem = null,
        };
        if (link.Link.Stage == LinkStage.Monitoring)
        {
            var next = source.Epochs[epochs.Count];
            progress.RevisionTimeMs = next.StartRevisionTimeMs;
            progress.SyncedTimeMs = next.PromotedTimeMs;
        }
        table.Save(link.With(Follow) with { Progress = progress });
        return StoreError.None;
    }

    static void Follow(Link link)
    {
        link.Stage = LinkStage.Following;
        link.WasPromoted = false;
        if (link is not { Intent: LinkIntent.SwitchOver, IsFencing: true })
            return;
        // The source was promoted by force instead of waiting for this cluster, which must not take over after all.
        link.Intent = LinkIntent.CancelSwitchover;
        link.SwitchoverFailure = LinkPlanner.ProblemOf(
            ProblemReason.SourceNotReady,
            "another promotion completed during the switchover; promote this cluster again if it should be the primary"
        );
    }

    /// <summary>
    /// A cluster that has switched over but not yet followed its successor continues the successor's epochs, so that
    /// the successor accepts this promotion when it returns.
    /// </summary>
    IReadOnlyList<Epoch> EpochsToContinue()
    {
        var own = Lineage.Of(table.View, cluster.View);
        return
            table.View.Record.Fence?.SupersededBy is { Count: > 0 } newer
            && Lineage.Fork(own, newer) >= store.Revision
            && !newer.Skip(own.Count).Any(each => each.Forced)
            ? newer
            : own;
    }

    void SetEpochs(IReadOnlyList<Epoch> epochs) =>
        table.Change(record =>
        {
            record.Epochs.Clear();
            record.Epochs.Add(epochs);
            record.Fence = null;
        });
}
