using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>
/// Every contact between two sites carries the state of both. This class describes a cluster, and decides what it
/// concludes from the description of another, regardless of which of them made the call.
/// </summary>
public static class SiteExchange
{
    /// <summary>A standby with a higher lag may not have noticed yet that its primary is lost.</summary>
    const long MaxContactLagMs = 5_000;

    public static SourceInfo Describe(StateView view, long nowMs)
    {
        var replication = view.Replication;
        var link = replication.Cluster;
        var info = new SourceInfo
        {
            Role = replication.Role,
            Epochs = { replication.Epochs },
            Successor = { replication.Record.Successor },
            Revision = view.Revision.Value,
            OldestRevision = view.HistoryFloors.Highest,
            Keys = view.KeyCount,
            Bytes = view.LiveBytes,
            MemoryBytes = view.ResidentBytes - view.HistoryBytes,
            QuotaBytes = view.SharedData.Total,
            Incarnation = view.Cluster.Incarnation,
            FeatureLevel = view.Cluster.FeatureLevel,
            Site = replication.Site,
            Instance = link?.Link.Instance ?? 0,
            // A site keeps its own users until a copy replaces them.
            AuthVersion = replication.IsCopying ? 0 : view.Auth.Version,
            MovedTenants = { MovedTenants.IdsIn(view) },
            OwnsEpoch = replication.OwnsEpoch,
            HasCompleteData = !replication.IsCopying || link!.IsInstalling,
            IsSwitchingOver = link is { Link.Intent: not LinkIntent.Follow },
            ReachesPrimary =
                replication.Role == ClusterRole.Standby
                && link is { Problem: null, IsInstalling: false }
                && link.LagMs(nowMs) < MaxContactLagMs,
        };
        if (!replication.OwnsEpoch && NeededRevision(link!.Link, view.Revision.Value) is { } needed)
            info.NeededRevision = needed;
        return info;
    }

    /// <summary>Returns the command that applies another site's state, or <c>null</c> if nothing changes.</summary>
    /// <param name="newEpoch">Returns an epoch with a random ID and the current time.</param>
    public static ReplicationCommand? Learn(StateView view, SourceInfo other, Func<Epoch> newEpoch)
    {
        var own = view.Replication;
        if (own.Cluster is null)
            return null;
        if (LearnPromotion(own, other, newEpoch) is { } supersede)
            return supersede;
        // A primary and a copy of its disks have the same rank, so the one that the other sites list remains.
        if (
            own is { OwnsEpoch: true, Latest: { } latest }
            && other.Callback?.OtherCluster is { OwnsEpoch: true, Epochs: [.., var listed] }
            && !Ranks.Outranks(latest, listed)
        )
            return new()
            {
                Duplicate = new() { Epoch = latest.Id, Next = newEpoch() },
            };
        var rollback = new DetectedRollback
        {
            Epoch = own.Latest?.Id ?? 0,
            Revision = other.Revision,
            AuthVersion = other.AuthVersion,
        };
        // A restore raises the revision without writes, so only a site with a ranked epoch is a witness.
        if (
            other.Epochs is [.., { Rank: not null }]
            && other.Epochs.Any(epoch => epoch.Id == rollback.Epoch)
            && HasLost(own, HistoryPosition.Of(view), rollback)
        )
            return new() { Rollback = new DetectedRollback(rollback) { Next = newEpoch() } };
        if (own.Role == ClusterRole.Primary && MovedTenants.LostBy(view, other) is [_, ..] moved)
            return new() { FenceMoved = new() { Ids = { moved } } };
        return own.OwnsEpoch ? UpdateSlot(own, other) : null;
    }

    /// <summary>Returns the command that records a later promotion, if another site's epochs show one.</summary>
    public static ReplicationCommand? LearnPromotion(ReplicationView own, SourceInfo other, Func<Epoch> newEpoch) =>
        LatestEpochs(own, other) is [.., var latest] epochs && Ranks.Outranks(latest, own.Latest)
            ? new()
            {
                Supersede = new() { Epochs = { epochs }, Next = newEpoch() },
            }
            : null;

    /// <summary>Returns whether a primary lacks a change of its own epoch that another site has.</summary>
    internal static bool HasLost(ReplicationView own, HistoryPosition position, DetectedRollback other) =>
        own is { OwnsEpoch: true, Epochs: [.., var epoch] }
        && epoch.Id == other.Epoch
        && !position.Includes(new(other.Revision, other.AuthVersion));

    /// <summary>
    /// Returns the epochs up to the latest promotion that a site knows of. Those of a repaired site count only if they
    /// are related. Otherwise, restoring the wrong snapshot at a standby's site could fence the primary.
    /// </summary>
    static List<Epoch> LatestEpochs(ReplicationView own, SourceInfo other)
    {
        if (other.Successor.Count > 0)
            return [.. other.Successor];
        if (other.Epochs is [.., { Rank: null }] && !Lineage.AreRelated(own.Epochs, other.Epochs))
            return [];
        return [.. other.Epochs.Reverse().SkipWhile(epoch => epoch.Rank is null).Reverse()];
    }

    static ReplicationCommand? UpdateSlot(ReplicationView own, SourceInfo other)
    {
        long? needed = other.HasNeededRevision ? other.NeededRevision : null;
        if (needed == own.Record.Slots.FirstOrDefault(each => each.Site == other.Site)?.Revision)
            return null;
        var slot = new Slot { Site = other.Site };
        if (needed is { } revision)
            slot.Revision = revision;
        return new() { Retain = slot };
    }

    /// <summary>Before a copy begins, its revision is not known, so all history is needed.</summary>
    static long? NeededRevision(Link link, long revision) =>
        link switch
        {
            { Copy: { } copy } => copy.Source.Revision,
            { Consent: not null } or { Stage: LinkStage.Copying } => 0,
            { Divergence: not null } => null,
            _ => revision,
        };
}
