using System.Diagnostics;
using System.Runtime.CompilerServices;
using Store.Agent;
using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State.Links;

namespace Store.Replication.Sources;

/// <summary>The backups of a cluster. The location is only read, so the cluster cannot be fenced through it.</summary>
sealed class BackupSource : IChangeSource
{
    /// <summary>
    /// The number of objects in one page of a listing. Each further page delays the next poll by a second.
    /// </summary>
    const int PageObjects = 1_000;

    /// <summary>
    /// The number of polls for which a gap must persist before the data is copied again. The agent closes the gap
    /// before a full backup with its next incremental backup, and a listing can miss backups that are being merged.
    /// </summary>
    const int GapPolls = 5;

    readonly IBackupTarget target;
    readonly BackupTail tail;
    readonly BackupReader reader;
    readonly ScratchSpace scratch;

    /// <summary>The latest listing. The location is listed again only when all of its backups have been read.</summary>
    RecentBackups? listed;

    /// <summary>The newest backup when the source was last described, and its epochs.</summary>
    (Manifest Backup, IReadOnlyList<Epoch> Epochs)? described;
    long describedAt;

    /// <summary>The file that is being read. It is kept for its position after it has been disposed.</summary>
    BackupChanges? current;
    int gapPolls;

    public BackupSource(BackupLocation location, string scratchDirectory)
    {
        target = location.Options.Open();
        tail = new BackupTail(target, location.Key, location.Cluster);
        reader = new BackupReader(target, location.Key);
        scratch = new ScratchSpace(scratchDirectory);
    }

    public bool CanFence => false;

    public TimeSpan PollInterval => TimeSpan.FromSeconds(2 + tail.ListedObjects / PageObjects);

    public async Task<SourceInfo> DescribeAsync(long checksumRevision, CancellationToken cancellationToken)
    {
        // Limit the rate of listings, because a link worker that is blocked or whose cluster has been promoted calls
        // this method in a loop.
        if (describedAt != 0 && PollInterval - Stopwatch.GetElapsedTime(describedAt) is { Ticks: > 0 } pause)
            await Task.Delay(pause, cancellationToken);
        describedAt = Stopwatch.GetTimestamp();
        var backups = await ListAsync(checksumRevision > 0 ? checksumRevision : long.MaxValue, cancellationToken);
        if (described?.Backup.Id != backups.Newest.Id)
        {
            using var newest = await OpenAsync(backups.Newest, backups.Newest.To, cancellationToken);
            described = (backups.Newest, newest.Epochs);
        }
        if (described.Value.Epochs.Count == 0)
            throw new ReplicationException(ProblemReason.SourceNotReady, "the backups have no identity yet");
        var info = new SourceInfo
        {
            Epochs = { described.Value.Epochs },
            Revision = backups.Newest.To,
            // A snapshot file is larger than its data. Its size must not cause the rejection of a target that has the
            // same quota as the source.
            Bytes = backups.Full.PlainBytes / 4 * 3,
        };
        if (backups.ChecksumOf(checksumRevision) is { } checksum)
            info.Checksum = checksum;
        return info;
    }

    /// <summary>
    /// Reads the newest full backup and then the backups that follow it. Each is chosen only when it is needed, because
    /// the agent merges and removes incremental backups while the full backup is being copied.
    /// </summary>
    public async IAsyncEnumerable<ChangeBatch> CopyAsync(
        SourceIdentity identity,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var backups = await ListAsync(long.MaxValue, cancellationToken);
        await BeginAsync(backups.Full, after: 0, cancellationToken);
        while (true)
        {
            var batch = current!.Read();
            if (current.IsComplete && current.Revision >= backups.Newest.To)
            {
                // The gaps in a copy's revisions are not recorded, so they must be below its history floor.
                batch.HistoryFloors.Clear();
                batch.HistoryFloors.Add(batch.CompactionPoints);
                yield return batch;
                yield break;
            }
            yield return new()
            {
                Auth = batch.Auth,
                Leases = { batch.Leases },
                Changes = batch.Changes,
            };
            if (!await AdvanceAsync(batch.Revision, cancellationToken))
                throw ReplicationException.Outdated("the backups changed while they were being copied");
        }
    }

    public async Task<PullResponse?> PullAsync(PullRequest request, CancellationToken cancellationToken)
    {
        var after = request.AfterRevision;
        var hasChanges = await AdvanceAsync(after, cancellationToken);
        gapPolls = hasChanges || listed!.Newest.To == after ? 0 : gapPolls + 1;
        if (gapPolls >= GapPolls || (current is null && listed!.MayBeOfOtherHistory(after)))
            return null;
        var batch = hasChanges ? current!.Read() : new() { Revision = after };
        var authRevision = batch.Auth?.Revision ?? request.AuthRevision;
        var timeMs = listed!.TimeOf(batch.Revision).ToUnixTimeMilliseconds();
        if (authRevision == request.AuthRevision)
            batch.Auth = null;
        return new()
        {
            Batch = batch,
            SourceRevision = hasChanges ? listed.Newest.To : after,
            RevisionTimeMs = timeMs,
            StalenessMs = Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - timeMs),
            AuthRevision = authRevision,
        };
    }

    public Task<ContentDigest> DigestAsync(DigestRequest request, CancellationToken cancellationToken) =>
        throw new ReplicationException(
            ProblemReason.Failed,
            "a backup location does not support a switchover; cancel it"
        );

    public Task<bool> FenceAsync(FenceRequest request, CancellationToken cancellationToken) => Task.FromResult(false);

    public Task UnfenceAsync(UnfenceRequest request, CancellationToken cancellationToken) =>
        throw new ReplicationException(
            ProblemReason.Failed,
            "the primary cannot be unfenced through its backup location; follow its client URLs, or cancel with --force"
        );

    public void Dispose()
    {
        Close();
        target.Dispose();
    }

    /// <summary>
    /// Makes the changes after a revision ready to be read. Returns <c>false</c> if no backup has any.
    /// </summary>
    async Task<bool> AdvanceAsync(long after, CancellationToken cancellationToken)
    {
        if (current is { CanRead: true } && current.Revision == after)
            return true;
        var index = current is { IsComplete: true } && current.Revision == after ? current.AppliedIndex : 0;
        current?.Dispose();
        var next = listed?.Next(after, index) ?? (await ListAsync(after, cancellationToken)).Next(after, index);
        if (listed!.Newest.To < after || (current is not null && current.History != listed.Newest.History))
            throw Changed("the source's backups started a new history");
        if (next is null || (current is null && listed.MayBeOfOtherHistory(after)))
            return false;
        await BeginAsync(next, after, cancellationToken);
        return true;
    }

    async Task BeginAsync(Manifest backup, long after, CancellationToken cancellationToken)
    {
        var opened = await OpenAsync(backup, after, cancellationToken);
        Close();
        current = opened;
        // A target adopts the source's epochs before it has the revisions that precede them.
        if (
            Lineage.Compare(described?.Epochs ?? [], opened.Epochs)
            is not (LineageRelation.Same or LineageRelation.Older)
        )
            throw Changed("the source was promoted");
    }

    async Task<BackupChanges> OpenAsync(Manifest backup, long after, CancellationToken cancellationToken)
    {
        try
        {
            return await BackupChanges.OpenAsync(backup, after, reader, scratch, cancellationToken);
        }
        catch (BackupException e)
        {
            if (e.Failure == BackupFailure.Damaged && !(await ListAsync(after, cancellationToken)).Contains(backup))
                throw ReplicationException.Outdated(
                    $"backup {backup.Id} was merged or removed while it was being read"
                );
            throw SourceErrors.Explain(e);
        }
    }

    async Task<RecentBackups> ListAsync(long after, CancellationToken cancellationToken)
    {
        try
        {
            return listed = await tail.ReadAsync(after, cancellationToken);
        }
        catch (BackupException e)
        {
            throw SourceErrors.Explain(e);
        }
    }

    /// <summary>Ends the session, so that the link worker compares its data with the source again.</summary>
    ReplicationException Changed(string message)
    {
        Close();
        return ReplicationException.Outdated(message);
    }

    void Close()
    {
        current?.Dispose();
        current = null;
    }
}
