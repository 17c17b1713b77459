using Store.Protocol.Replication;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Transfers the data of one session: a copy, or the changes that follow it up to a switchover.</summary>
sealed class ChangeStream(
    IChangeSource source,
    IChangeTarget target,
    LinkWriter writer,
    SourceInfo info,
    CancellationToken canceled
)
{
    /// <summary>
    /// The interval at which leases, compaction points and the progress of an idle link are replicated.
    /// </summary>
    const long MetadataIntervalMs = 1_000;

    /// <summary>Listing the leases takes time on both sides, so many leases lengthen the interval.</summary>
    const int LeasesPerMs = 5;

    /// <summary>
    /// The source is fenced once a pull is this small, because the pause lasts as long as the last pull takes to apply.
    /// On a slow link, pulls never become that small. The source is then fenced after <see cref="SteadyPulls"/>
    /// consecutive pulls have reached its current revision.
    /// </summary>
    const int SmallPullBytes = 128 << 10,
        SteadyPulls = 10;

    static readonly TimeSpan PullInterval = TimeSpan.FromMilliseconds(50);
    static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(200);

    readonly SourceIdentity identity = Lineage.IdentityOf(info);
    readonly PullRequest request = new() { Identity = Lineage.IdentityOf(info) };
    long metadataDueMs = long.MinValue;
    long syncedMs;

    /// <param name="isStaged">Whether the target keeps its data until the copy is complete.</param>
    public async Task CopyAsync(bool isStaged)
    {
        var startedMs = target.Now.WallMs;
        var progress = new LinkProgress(isStaged ? writer.Current.Progress : new())
        {
            SourceRevision = info.Revision,
            SourceRole = info.Role,
            SourceSite = info.Site,
            CopiedBytes = 0,
            TotalBytes = info.Bytes,
            Problem = null,
        };
        // The old data is discarded only after the source has sent the first batch of the new data.
        var hasBegun = false;
        await foreach (var batch in source.CopyAsync(identity, canceled))
        {
            if (!hasBegun)
            {
                var copy = new ClusterCopy { Source = info, IsStaged = isStaged };
                await writer.StepAsync(new() { BeginCopy = copy, Progress = progress });
                await writer.PurgeAsync();
                hasBegun = true;
            }
            var isLast = batch.Revision != 0;
            progress = new(progress)
            {
                CopiedBytes = progress.CopiedBytes + batch.Changes.Length,
                SyncedTimeMs = isLast ? startedMs : progress.SyncedTimeMs,
            };
            await WriteAsync(batch, progress);
            if (isLast)
                return;
        }
        throw new ReplicationException(ProblemReason.SourceUnreachable, "the copy ended before it was complete");
    }

    /// <summary>
    /// Follows the source until a switchover has ended or a cancellation is requested. Returns <c>false</c> if the
    /// source must be copied again.
    /// </summary>
    public async Task<bool> FollowAsync(Func<Task>? afterPull = null)
    {
        request.AfterRevision = writer.Current.Progress.Revision;
        syncedMs = writer.Current.Progress.SyncedTimeMs;
        while (writer.Current.Link.Intent == LinkIntent.Follow)
        {
            if (await PullAsync(isExact: false) is not { } pulled)
                return false;
            if (afterPull is not null)
                await afterPull();
            if (IsCurrent(pulled))
                await target.DelayAsync(pulled.Batch.Changes.IsEmpty ? IdleInterval : PullInterval, canceled);
        }
        if (writer.Current.Link is not { Intent: LinkIntent.SwitchOver } link)
            return true;
        try
        {
            return await SwitchOverAsync(link);
        }
        catch (ReplicationException e) when (e.Problem.Reason == ProblemReason.InsufficientMemory)
        {
            // Retrying would keep the source fenced until an administrator adds memory.
            return await FailAsync(link, e.Problem);
        }
    }

    async Task WriteAsync(ChangeBatch batch, LinkProgress progress)
    {
        try
        {
            await writer.WriteAsync(batch, progress);
        }
        catch (ReplicationException e) when (e.Problem.Reason == ProblemReason.InsufficientMemory)
        {
            var shortage = target.Capacity.DescribeShortage(target.View, writer.Tenant, info);
            throw new ReplicationException(shortage.Reason, shortage.Message, e);
        }
    }

    async Task<bool> SwitchOverAsync(Link link)
    {
        var verified = (Source: 0L, Target: 0L);
        if (!link.IsFencing)
        {
            if (!await CatchUpAsync())
                return false;
            var obstacle = FindObstacle() ?? await source.FindObstacleAsync(canceled);
            if ((obstacle ?? await CompareAsync(verified)) is { } problem)
                return await FailAsync(link, problem);
            verified = (request.AfterRevision, target.View.Revision.Value);
            if (!await CatchUpAsync(untilSteady: true))
                return false;
            await writer.StepAsync(new() { BeginFencing = link.Attempt });
        }
        var attempt = new Attempt { Link = link.Id, Number = link.Attempt };
        if (!await source.FenceAsync(new() { Identity = identity, Attempt = attempt }, canceled))
            return await FailAsync(link, FenceRejected(link));
        if (!await CatchUpAsync())
            return false;
        if (await CompareAsync(verified) is { } mismatch)
            return await FailAsync(link, mismatch);
        await writer.StepAsync(
            new()
            {
                Promote = new() { Attempt = link.Attempt, Epoch = target.NewEpoch() },
            }
        );
        return true;
    }

    Problem? FindObstacle() =>
        (writer.Current.IsPermanent ? PromotionChecks.Obstacles(target.View, target.Capacity).FirstOrDefault() : null)
        ?? target.Capacity.CheckWritable(target.View, writer.Tenant);

    async Task<bool> FailAsync(Link link, Problem problem)
    {
        await writer.FailAsync(link, problem);
        return true;
    }

    /// <summary>
    /// Pulls until the target has the source's current state. Returns <c>false</c> if it needs a copy.
    /// </summary>
    async Task<bool> CatchUpAsync(bool untilSteady = false)
    {
        for (var steady = 0; await PullAsync(isExact: true) is { } pulled; )
        {
            steady = IsCurrent(pulled) ? steady + 1 : 0;
            if (steady > 0 && (!untilSteady || steady == SteadyPulls || pulled.Batch.Changes.Length <= SmallPullBytes))
                return true;
        }
        return false;
    }

    /// <summary>Compares the keys that were modified since the given revisions of each side.</summary>
    async Task<Problem?> CompareAsync((long Source, long Target) after)
    {
        var digest = new DigestRequest
        {
            Identity = identity,
            Revision = request.AfterRevision,
            AfterRevision = after.Source,
        };
        var digests = await Task.WhenAll(
            target.DigestAsync(writer.Tenant, after.Target, canceled),
            source.DigestAsync(digest, canceled)
        );
        return Problems.Compare(digests[0], digests[1], digest.Revision);
    }

    /// <param name="isExact">Whether leases and compaction points must be replicated too.</param>
    async Task<PullResponse?> PullAsync(bool isExact)
    {
        var started = target.Now;
        request.WithMetadata = isExact || started.MonotonicMs >= metadataDueMs;
        if (await source.PullAsync(request.Clone(), canceled) is not { } pulled)
            return null;
        var batch = pulled.Batch;
        if (pulled.HasStalenessMs)
            syncedMs = started.WallMs - pulled.StalenessMs;
        if (request.WithMetadata || !batch.Changes.IsEmpty || batch.Auth is not null)
            await WriteAsync(batch, ProgressOf(pulled));
        if (request.WithMetadata)
            metadataDueMs = started.MonotonicMs + Math.Max(MetadataIntervalMs, batch.Leases.Count / LeasesPerMs);
        request.AfterRevision = pulled.Resume is null ? batch.Revision : request.AfterRevision;
        request.Resume = pulled.Resume;
        request.AuthVersion = pulled.AuthVersion;
        request.LeaseDigest = pulled.LeaseDigest;
        return pulled;
    }

    LinkProgress ProgressOf(PullResponse pulled) =>
        new()
        {
            RevisionTimeMs = pulled.RevisionTimeMs,
            SourceRevision = pulled.SourceRevision,
            SourceRole = pulled.SourceRole,
            SyncedTimeMs = syncedMs,
            SourceSite = info.Site,
            SourceQuotaBytes = info.QuotaBytes,
            Problem =
                pulled.SourceRole == ClusterRole.Fenced && !writer.Current.Link.IsFencing
                    ? Problems.Of(ProblemReason.SourceNotReady, "the source is fenced; check its status")
                    : null,
        };

    static bool IsCurrent(PullResponse pulled) => pulled.Batch.Revision >= pulled.SourceRevision;

    static Problem FenceRejected(Link link) =>
        Problems.Of(
            ProblemReason.SourceNotReady,
            link switch
            {
                { Site.Length: > 0 } => "the primary could not be fenced: it is switching over to another site",
                { Source.IsEtcd: true } => "etcd already has a CORRUPT alarm, which may mean that another cluster has"
                    + " replaced it; see 'etcdctl alarm list'",
                _ => "the source could not be fenced: the tenant is being restored or has moved to another target, or a"
                    + " standby of the source is not following it",
            }
        );
}
