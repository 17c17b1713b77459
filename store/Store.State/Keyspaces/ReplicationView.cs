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

    /// <summary>Whether the cluster is a standby whose source is etcd.</summary>
    public bool IsShadow => Tenant == 0 && Link.IsShadow;

    /// <summary>
    /// Whether the cluster follows its source indefinitely, so that its data must stay usable. The data of a move or a
    /// migration has no value before the switchover.
    /// </summary>
    public bool IsPermanent => IsShadow || Link.Site.Length > 0;

    /// <summary>What blocks the link, or <c>null</c> if it is healthy.</summary>
    public Problem? Problem => Link is { Divergence: { } divergence, Consent: null } ? divergence : Progress.Problem;

    /// <summary>Whether a new copy is being stored next to the current data.</summary>
    public bool IsStaging => Link is { Copy.IsStaged: true, Stage: not LinkStage.Copying };

    /// <summary>Whether a complete staged copy is being loaded, which needs no source.</summary>
    public bool IsInstalling => Link is { Copy.IsStaged: true, Stage: LinkStage.Copying };

    /// <summary>Returns the replication lag in milliseconds, or 0 if the link is not following its source.</summary>
    public long LagMs(long nowMs) => Link.Stage == LinkStage.Following ? Math.Max(0, nowMs - Progress.SyncedTimeMs) : 0;

    internal static LinkState New(uint tenant, Link link) => new(tenant, link, Sequence: 0, new LinkProgress());

    /// <summary>Ends a switchover without lifting its fence.</summary>
    internal LinkState WithoutSwitchover(string reason) =>
        With(link =>
        {
            if (link.Intent == LinkIntent.SwitchOver)
                link.SwitchoverFailure = new Problem { Reason = ProblemReason.SourceNotReady, Message = reason };
            link.Intent = LinkIntent.Follow;
            link.IsFencing = false;
        });

    /// <summary>Records a divergence. An earlier consent to replace the data did not consider it.</summary>
    internal LinkState Diverged(Problem divergence) =>
        With(link =>
        {
            link.Divergence = divergence;
            link.Verification = null;
            link.Consent = null;
        });

    /// <summary>Returns the link after its data has been discarded for a copy of the given source.</summary>
    internal LinkState Emptied(SourceIdentity source) =>
        this with
        {
            Link = new Link(Link)
            {
                Stage = LinkStage.Copying,
                Identity = source,
                Divergence = null,
                Consent = null,
                Verification = null,
            },
            Progress = new LinkProgress(),
        };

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

    /// <summary>The history of the cluster's data, oldest first.</summary>
    public IReadOnlyList<Epoch> Epochs => record.Epochs;

    /// <summary>The promotion with the highest rank that the cluster knows of.</summary>
    public Epoch? Latest =>
        record.Successor.LastOrDefault() ?? record.Epochs.LastOrDefault(each => each.Rank is not null);

    /// <summary>The name of this cluster's site, or empty if it has no sites.</summary>
    public string Site => Cluster?.Link.Site ?? "";

    /// <summary>The role according to the replicated state. A member that has just started may still wait.</summary>
    public ClusterRole Role { get; } =
        links.GetValueOrDefault(0u)?.Link switch
        {
            null => ClusterRole.Primary,
            { Divergence: not null } => ClusterRole.Fenced,
            { IsShadow: true } => ClusterRole.Standby,
            _ when record.Epochs.Count == 0 => ClusterRole.Waiting,
            { Stage: not LinkStage.Monitoring } => ClusterRole.Standby,
            _ when record.Epochs[^1].Rank is null => ClusterRole.Waiting,
            _ when record.Fence is not null || record.Successor.Count > 0 => ClusterRole.Fenced,
            _ => ClusterRole.Primary,
        };

    /// <summary>Whether the cluster is the primary, or is fenced for a switchover that may still be canceled.</summary>
    public bool OwnsEpoch => Role == ClusterRole.Primary || record.Fence is not null;

    /// <summary>Whether the cluster's data is incomplete.</summary>
    public bool IsCopying => Cluster is { Link.Stage: LinkStage.Copying };

    /// <summary>Whether the cluster was a shadow, and has replaced etcd.</summary>
    public bool HasReplacedEtcd =>
        Epochs is [{ Cause: EpochCause.Shadow }, ..] && Epochs.Any(epoch => epoch.Cause == EpochCause.Switchover);

    /// <summary>The revision after which a standby still needs the history, or <see cref="long.MaxValue"/>.</summary>
    public long OldestSlot => record.Slots.Count > 0 ? record.Slots.Min(slot => slot.Revision) : long.MaxValue;

    long ForkRevision => record.Epochs.LastOrDefault()?.Rank?.ForkRevision ?? 0;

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
            || before.ForkRevision != ForkRevision;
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
