using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>Decides what a shadow does after it has contacted etcd. See docs/design/replication.md.</summary>
/// <param name="checksum">The checksum of the shadow's latest revision, if it has one.</param>
public sealed class ShadowPlanner(StateView view, SourceInfo etcd, uint? checksum, Capacity capacity)
{
    LinkState Link => view.Replication.Cluster!;

    long Last => view.Revision.Value;

    /// <summary>
    /// Whether the next copy would discard data that etcd no longer has, without an administrator's consent.
    /// </summary>
    public bool NeedsBackup =>
        Link.Link is { Stage: LinkStage.Following, Consent: null } && view.Revision > Revision.Initial && IsRestored;

    /// <summary>Why the data must be copied again, or <c>null</c> if the shadow has none or can follow.</summary>
    public Problem? CopyReason =>
        Link.Link is not { Stage: LinkStage.Following, Consent: null } ? null
        : IsRestored ? Pending("etcd was restored or replaced, so the shadow copies it into a new timeline")
        : HasGap ? Pending($"etcd has compacted the changes after revision {Last}, so the shadow copies it again")
        : null;

    /// <summary>
    /// etcd does not record a restore, and may keep its cluster ID. A restore starts a new log, however, and each
    /// revision takes a log entry. A revision that has risen by more than the length of the log was therefore bumped.
    /// </summary>
    bool IsRestored =>
        etcd.Incarnation != Link.Link.Identity.Incarnation
        || etcd.Revision < Last
        || (etcd.AuthVersion != 0 && etcd.AuthVersion < view.Auth.Version)
        || (ulong)(etcd.Revision - Last) > etcd.LogIndex
        || (checksum is not null && etcd.HasChecksum && checksum != etcd.Checksum);

    bool HasGap => Last < etcd.OldestRevision;

    /// <param name="isBackedUp">Whether the backups contain the latest revision. See <see cref="NeedsBackup"/>.</param>
    public LinkPlan Plan(bool isBackedUp)
    {
        if (view.Replication.IsCopying)
            return Copy(isStaged: false);
        if (Link.Link.Consent is { } consent)
            return Copy(isStaged: !consent.InPlace);
        if (Link.Link.Divergence is not null)
            return LinkAction.Wait;
        if (NeedsBackup && !isBackedUp)
            return Problems.Of(
                ProblemReason.Diverged,
                $"etcd was restored or replaced, and no backup has this shadow's revision {Last}; start or repair the"
                    + " backup agent, or save a snapshot of the shadow and then run 'store standby rejoin'"
            );
        if (CopyReason is { } reason)
            return Link.Link.Intent == LinkIntent.Follow ? Copy(isStaged: true) : reason;
        return checksum is not null && etcd.HasChecksum ? LinkAction.Follow : LinkAction.VerifyAndFollow;
    }

    /// <summary>Returns the shadow's epochs after a copy, because etcd has none.</summary>
    /// <param name="next">The ID and the start time of a new epoch.</param>
    public IEnumerable<Epoch> EpochsAfterCopy(Epoch next)
    {
        var epochs = view.Replication.Epochs;
        var epoch = new Epoch(next) { InitialRevision = etcd.OldestRevision };
        if (Link.Link.Identity is null)
            return [new Epoch(epoch) { Cause = EpochCause.Shadow }];
        if (view.Replication.IsCopying)
            return epochs;
        epoch.Number = epochs[^1].Number + 1;
        epoch.StartRevision = Last;
        epoch.StartRevisionTimeMs = Link.Progress.SyncedTimeMs;
        epoch.Cause = Link.Link.Consent is null && !IsRestored ? EpochCause.Gap : EpochCause.NewTimeline;
        return [.. epochs, epoch];
    }

    /// <summary>Even the first copy checks the disk, which the shadow may share with etcd.</summary>
    LinkPlan Copy(bool isStaged)
    {
        var needed = etcd.SnapshotBytes + (isStaged ? 2 : 1) * etcd.Bytes;
        if (capacity.CheckQuota(etcd.Bytes) is { } problem)
            return problem;
        if (needed > capacity.FreeDiskBytes)
            return Problems.Of(
                ProblemReason.InsufficientDisk,
                $"a copy of etcd needs {Problems.MiB(needed)} of free space in the data directory; add disk space"
            );
        return isStaged ? LinkAction.Stage : LinkAction.Copy;
    }

    static Problem Pending(string message) => Problems.Of(ProblemReason.CopyPending, message);
}
