using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Changes the cluster's epochs, when it is created, repaired or promoted, or follows another site.</summary>
sealed class EpochRunner(
    MvccStore store,
    AuthTable auth,
    ReplicationTable table,
    LeaseReplicator leases,
    FailoverRunner failover
)
{
    ReplicationView View => table.View;

    public HistoryPosition Position => new(store.Revision, auth.View.Version);

    /// <summary>
    /// Names the epoch of a new or restored cluster. A restore cannot choose a random ID, because it runs separately
    /// for each member.
    /// </summary>
    public void Identify(ClusterIncarnation incarnation)
    {
        if (View is not ({ Cluster: null, Epochs: [] or [.., { Id: 0 }] }))
            return;
        table.Change(record =>
        {
            if (record.Epochs.Count == 0)
                record.Epochs.Add(new Epoch());
            record.Epochs[^1].Id = incarnation.Value;
            record.Epochs[^1].PromotedTimeMs = incarnation.TimeMs;
        });
    }

    /// <summary>
    /// Accounts for a lost end of the log, which may have contained writes, a fence or a promotion. A standby therefore
    /// abandons its switchover without lifting the fence. Any other cluster starts an epoch without a rank.
    /// </summary>
    public void Repair(Epoch epoch, EpochCause cause)
    {
        // Attempts are numbered by log indexes, which are now reused.
        if (View.Cluster is { } link)
            table.Interrupt(
                link.WithoutSwitchover("this cluster was recovered")
                    .With(changed => changed.Id = changed.Instance = epoch.Id)
            );
        if (View is not { Epochs: [.., { Id: not 0 } last], Cluster: null or { Link.Stage: LinkStage.Monitoring } })
            return;
        var repaired = new Epoch(StartingNow(epoch)) { Number = last.Number, Cause = cause };
        table.Change(record =>
        {
            record.Epochs.Add(repaired);
            record.Fence = null;
        });
    }

    /// <summary>
    /// Marks the position at which a primary restarted. If its disks were reverted, a standby finds that it has
    /// diverged, even after the history has been removed. A fenced primary keeps the epoch that its successor
    /// continues.
    /// </summary>
    public StoreError Restart(Epoch epoch)
    {
        if (View is not { Role: ClusterRole.Primary, Cluster: not null, Latest: { } last })
            return StoreError.None;
        var restarted = new Epoch(StartingNow(last))
        {
            Id = epoch.Id,
            PromotedTimeMs = epoch.PromotedTimeMs,
            Cause = EpochCause.Restart,
        };
        table.Change(record => record.Epochs.Add(restarted));
        return StoreError.None;
    }

    /// <summary>Promotes the cluster without the consent of a primary.</summary>
    public StoreError Fork(Fork fork, LogIndex index)
    {
        if (View is not { Role: not ClusterRole.Primary, Cluster: { } link })
            return StoreError.None;
        if (View is { IsCopying: true, Epochs.Count: > 0 })
            return StoreError.StandbyCopying;
        if (fork.Epoch is null || fork.AfterEpoch != (View.Latest?.Id ?? 0))
            return StoreError.LinkChanged;
        var epoch = Next(link, fork.Epoch);
        epoch.Cause = View.Epochs switch
        {
            [] => EpochCause.Creation,
            [.., { Rank: null } repair] => repair.Cause,
            _ => EpochCause.Failover,
        };
        epoch.Rank = new Rank { ForkTimeMs = epoch.PromotedTimeMs, ForkId = epoch.Id };
        if (View.Latest is { } latest)
        {
            long[] known = [store.Revision, link.Progress.SourceRevision, latest.InitialRevision, fork.KnownRevision];
            failover.FailOver(Ranks.ForkRevision(known.Max(), latest.Rank, epoch.PromotedTimeMs), index);
            failover.FenceMoved(fork.MovedTenants, index);
            epoch.Rank.ForkRevision = store.Revision;
        }
        Start(link, epoch);
        return StoreError.None;
    }

    /// <summary>Promotes a cluster that has fenced its source and has all of its writes.</summary>
    public void SwitchOver(LinkState link, Epoch proposed)
    {
        var epoch = Next(link, proposed);
        epoch.Cause = EpochCause.Switchover;
        epoch.Rank = View.Latest?.Rank is { } rank ? new Rank(rank) { Switchovers = rank.Switchovers + 1 } : null;
        Start(link, epoch);
        // A migration or a shadow has no further use for its link.
        if (link.Link.Site.Length == 0)
            table.Remove(tenant: 0);
    }

    /// <summary>
    /// Takes over the source's epochs. Moves into this cluster end, because a standby's tenants follow its source. They
    /// must be started again at the new primary.
    /// </summary>
    public void CopyFrom(SourceInfo source)
    {
        SetEpochs(source.Epochs);
        table.Change(record => record.Slots.Clear());
        foreach (var tenant in View.Links.Keys.Where(tenant => tenant != 0))
            table.Remove(tenant);
    }

    /// <summary>Follows a source with other epochs from the current revision, without a copy.</summary>
    public StoreError Adopt(LinkState link, SourceInfo source)
    {
        if (View.OwnsEpoch || Lineage.FindDivergence(View.Epochs, Position, source.Epochs) is not null)
            return StoreError.LinkChanged;
        var progress = new LinkProgress(link.Progress)
        {
            Revision = store.Revision,
            SourceRevision = source.Revision,
            Problem = null,
        };
        if (link.Link.Stage == LinkStage.Monitoring)
        {
            var next = source.Epochs.ElementAtOrDefault(View.Epochs.Count) ?? source.Epochs[^1];
            progress.RevisionTimeMs = next.StartRevisionTimeMs;
            progress.SyncedTimeMs = next.PromotedTimeMs;
        }
        CopyFrom(source);
        table.Save(link.With(changed => changed.Stage = LinkStage.Following) with { Progress = progress });
        return StoreError.None;
    }

    Epoch StartingNow(Epoch epoch) =>
        new(epoch)
        {
            StartRevision = store.Revision,
            StartAuthVersion = auth.View.Version,
            InitialRevision = store.Revision,
        };

    Epoch Next(LinkState link, Epoch proposed) =>
        new(StartingNow(proposed))
        {
            Number = View.Latest?.Number + 1 ?? 0,
            Site = link.Link.Site,
            StartRevisionTimeMs = link.Progress.RevisionTimeMs,
        };

    void Start(LinkState link, Epoch epoch)
    {
        // The previous primary may be down before it can request a slot.
        if (View.Latest is { } previous && previous.Site != epoch.Site)
            table.SetSlot(new Slot { Site = previous.Site, Revision = epoch.StartRevision });
        epoch.InitialRevision = store.Revision;
        SetEpochs([.. View.Epochs, epoch]);
        table.RemoveFragments(tenant: 0);
        table.RemoveRevisionParts();
        table.RemoveStagedBatches();
        table.Interrupt(
            link with
            {
                Link = new Link
                {
                    Id = link.Link.Id,
                    Site = epoch.Site,
                    Instance = link.Link.Instance,
                },
                Progress = new(),
            }
        );
        leases.Release(tenant: 0);
    }

    void SetEpochs(IReadOnlyList<Epoch> epochs) =>
        table.Change(record =>
        {
            record.Epochs.Clear();
            record.Epochs.Add(epochs);
            record.Successor.Clear();
            record.Fence = null;
        });
}
