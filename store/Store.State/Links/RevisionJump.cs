using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>
/// Raises the revision of a restored, salvaged or recovered cluster before it serves, so that it never reuses the
/// revisions of another cluster that started from the same data. See <see cref="ClockRevisions"/>.
/// </summary>
/// <remarks>
/// At the first feature level, only a link can skip revisions. The cluster therefore follows a link without a source,
/// receives one empty batch, and switches over:
/// <code>
///   Join       creates the link. From here on, the state machine rejects writes.
///   Adopt      records the new revision, so that the clock is read once per cluster.
///   Batch      skips to that revision and compacts there, which cancels every resumed watch.
///   Promote    follows a request and a fencing step. It removes the link and starts an epoch.
/// </code>
/// Each command follows from the replicated state, so any member continues after a crash or a leader change.
/// <para>A floor makes a cluster that has resumed from older disks take the same path, without losing a member. It
/// first records a recovery. A site then waits for the other sites, and its fork skips the revisions.</para>
/// </remarks>
public static class RevisionJump
{
    /// <summary>Returns the epoch of a quorum recovery that is followed by a jump.</summary>
    public static Epoch Request(Epoch recovery) => new(recovery) { StartRevisionTimeMs = recovery.PromotedTimeMs };

    /// <summary>A recovery by version 0.1.0 lacks this mark, and its cluster may have served for a long time.</summary>
    public static bool IsRequestedBy(Epoch recovery) => recovery.StartRevisionTimeMs != 0;

    /// <summary>Returns whether a link is that of a jump. A migration's link is copying or has an identity.</summary>
    public static bool Owns(LinkState link) =>
        link is { Tenant: 0, Link: { Site: "", Source: null, Identity: null, Stage: not LinkStage.Copying } };

    /// <summary>
    /// Returns whether the cluster must not serve yet. A CORRUPT alarm stops the jump as it stops writes, and an
    /// administrator must be able to clear it.
    /// </summary>
    /// <param name="hasSites">Whether the member has sites. Data that had sites before then forks instead.</param>
    /// <param name="floor">The revision that the cluster must exceed before it serves.</param>
    public static bool IsPending(StateView view, bool hasSites, long floor = 0)
    {
        if (view.Cluster.IsCorrupt)
            return false;
        if (view.Replication.Cluster is { } link)
            return Owns(link) || (view.Replication.OwnsEpoch && MustRise(view, floor));
        if (MustRise(view, floor))
            return true;
        if (hasSites)
            return view.Replication.Latest is null && (IsDue(view) || HasJustJumped(view));
        return IsDue(view);
    }

    /// <summary>Returns the next command of a pending jump, or <c>null</c> if this member must wait.</summary>
    /// <param name="isLeader">Only the leader begins, because a repeated first command would start over.</param>
    /// <param name="next">A random ID and the current time.</param>
    public static Command? Next(StateView view, bool isLeader, Epoch next, long floor = 0)
    {
        if (view.Replication.Cluster is { } link && Owns(link))
            return new() { Replication = Continue(view, link, next, floor) };
        if (!isLeader || view.Replication.Epochs is not [.., { Id: not 0 } last])
            return null;
        if (MustRise(view, floor) && last is not { Cause: EpochCause.Recovery, Rank: null })
            return new() { Recovery = next };
        // A restored cluster that gets sites must wait for them, which it does only if its last epoch is a repair.
        return HasJustJumped(view)
            ? new() { Recovery = next }
            : new() { Replication = new() { Join = new() { Link = next.Id } } };
    }

    static ReplicationCommand Continue(StateView view, LinkState link, Epoch next, long floor)
    {
        // A delayed first command has followed the jump.
        if (view.Replication.Role == ClusterRole.Primary)
            return new() { Request = new() { Cancel = new() { Remove = true } } };
        if (link.Link.Stage == LinkStage.Monitoring)
            return Step(link, new() { Adopt = Target(view, next.PromotedTimeMs, floor) });
        if (link.Progress.SourceRevision is var revision && revision > view.Revision.Value)
            return Step(link, new() { Batch = SkipTo(revision) });
        if (link.Link.Intent != LinkIntent.SwitchOver)
            return new() { Request = new() { Promote = new() } };
        return link.Link.IsFencing
            ? Step(
                link,
                new()
                {
                    Promote = new() { Attempt = link.Link.Attempt, Epoch = next },
                }
            )
            : Step(link, new() { BeginFencing = link.Link.Attempt });
    }

    /// <summary>Returns the revision at which a restored cluster began to serve.</summary>
    public static long FirstRevision(ReplicationView replication, Epoch restore) =>
        replication.Epochs.SkipWhile(epoch => epoch.Id != restore.Id).ElementAtOrDefault(1)
            is { Cause: EpochCause.Switchover } jump
        && restore.Site.Length == 0
            ? jump.InitialRevision
            : restore.InitialRevision;

    /// <summary>
    /// A restore that keeps the revision continues the history. A cluster without any write cannot follow a link
    /// without discarding its epochs.
    /// </summary>
    static bool IsDue(StateView view) =>
        view.Replication.Epochs is [.., { Rank: null } last]
        && last.InitialRevision > Revision.Initial.Value
        && last.Cause switch
        {
            EpochCause.Restore or EpochCause.Salvage => last.InitialRevision > last.StartRevision && !HasServed(view),
            EpochCause.Recovery => IsRequestedBy(last) && view.Cluster.Members.Count == 1,
            _ => false,
        };

    /// <summary>A cluster without any write cannot jump, for the reason given at <see cref="IsDue"/>.</summary>
    static bool MustRise(StateView view, long floor) =>
        view.Revision > Revision.Initial && view.Revision.Value <= floor;

    static bool HasJustJumped(StateView view) =>
        view.Replication.Epochs
            is [.., { Cause: EpochCause.Restore or EpochCause.Salvage }, { Cause: EpochCause.Switchover }]
        && !HasServed(view);

    /// <summary>A member publishes its client URLs before it serves: after the jump, or at once in 0.1.0.</summary>
    static bool HasServed(StateView view) =>
        view.Cluster.Members.Values.Any(member => !member.ClientUrls.IsDefaultOrEmpty);

    /// <summary>
    /// The switchover would outrank the primary of data that had sites. Such data therefore gets the rank of a clone
    /// first, which is below the original's. See <see cref="SiteRunner"/>.
    /// </summary>
    static SourceInfo Target(StateView view, long nowMs, long floor)
    {
        var target = new SourceInfo
        {
            Epochs = { view.Replication.Epochs.Select(epoch => epoch.Clone()) },
            Revision = ClockRevisions.Above(Math.Max(view.Revision.Value, floor), nowMs),
        };
        if (view.Replication.Latest?.Rank is { } original)
            target.Epochs[^1].Rank = new Rank
            {
                ForkRevision = original.ForkRevision,
                ForkTimeMs = Math.Max(nowMs, original.ForkTimeMs + 1),
                ForkId = target.Epochs[^1].Id,
            };
        return target;
    }

    static ChangeBatch SkipTo(long revision) =>
        new() { Revision = revision, CompactionPoints = { RevisionMap.Uniform(revision).ToMessage() } };

    static ReplicationCommand Step(LinkState link, LinkStep step) =>
        new()
        {
            Step = new(step) { Link = link.Link.Id, Sequence = link.Sequence + 1 },
        };
}
