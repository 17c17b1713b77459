using System.Collections.Immutable;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Mvcc;

namespace Store.State.Keyspaces;

/// <summary>A link and its position. The messages must not be modified.</summary>
/// <param name="Tenant">The ID of the tenant that follows the source, or 0 for the whole cluster.</param>
/// <param name="Sequence">The number of steps that have been applied.</param>
public sealed record LinkState(uint Tenant, Link Link, ulong Sequence, LinkProgress Progress)
{
    public bool IsCanceling => Link.Intent is LinkIntent.CancelSwitchover or LinkIntent.CancelMove;

    /// <summary>Returns the replication lag in milliseconds, or 0 if the link is not following its source.</summary>
    public long LagMs(long nowMs) => Link.Stage == LinkStage.Following ? Math.Max(0, nowMs - Progress.SyncedTimeMs) : 0;

    internal static LinkState New(uint tenant, Link link) => new(tenant, link, Sequence: 0, new LinkProgress());

    internal LinkState With(Action<Link> change)
    {
        var changed = Link.Clone();
        change(changed);
        return this with { Link = changed };
    }
}

/// <summary>
/// An immutable view of the cluster's role and of the sources that it follows. It is part of every
/// <see cref="StateView"/>. See docs/design/replication.md.
/// </summary>
/// <param name="record">The stored state, which must not be modified.</param>
public sealed class ReplicationView(ReplicationRecord record, ImmutableSortedDictionary<uint, LinkState> links)
{
    public static readonly ReplicationView Empty = new(
        new ReplicationRecord(),
        ImmutableSortedDictionary<uint, LinkState>.Empty
    );

    public ReplicationRecord Record => record;

    /// <summary>The links by tenant ID.</summary>
    public ImmutableSortedDictionary<uint, LinkState> Links => links;

    /// <summary>The link of the whole cluster.</summary>
    public LinkState? Cluster { get; } = links.GetValueOrDefault(0u);

    public ClusterRole Role =>
        Cluster is { Link.Stage: not LinkStage.Monitoring } ? ClusterRole.Standby
        : record.Fence is not null ? ClusterRole.Fenced
        : ClusterRole.Primary;

    /// <summary>Whether the cluster's data is incomplete.</summary>
    public bool IsCopying => Cluster is { Link.Stage: LinkStage.Copying };

    public bool IsSuperseded => record.Fence is { SupersededBy.Count: > 0 };

    /// <summary>
    /// Returns whether the client streams that were open in an earlier view must end. Streams survive a standby's
    /// planned promotion. They end when reads stop or the history is replaced, which a member that installs a snapshot
    /// may see only afterward.
    /// </summary>
    public bool EndsStreamsOf(ReplicationView before)
    {
        var served = KeyspaceState.OfCluster(before);
        var serves = KeyspaceState.OfCluster(this);
        return (served.ServesLocalReads && !serves.ServesLocalReads)
            || (served.ServesWrites && !serves.ServesWrites)
            || before.Record.Generation != record.Generation
            || record.Epochs.Skip(before.Record.Epochs.Count).Any(epoch => epoch.Forced);
    }

    internal Revision AfterGap(Revision from)
    {
        for (var i = 0; i < record.Gaps.Count; i++)
            if (record.Gaps[i].After < from.Value && from.Value <= record.Gaps[i].Last)
                from = new(record.Gaps[i].Last + 1);
        return from;
    }

    /// <summary>
    /// Returns the revision that precedes the current one by a number of writes, not counting skipped revisions.
    /// </summary>
    public Revision RevisionBefore(Revision current, long writes)
    {
        var revision = current.Value - writes;
        foreach (var gap in record.Gaps.Reverse())
            if (revision < gap.Last)
                revision -= gap.Last - gap.After;
        return new(revision);
    }
}
