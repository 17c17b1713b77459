using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Scratch;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Storage.Files;
using Store.Telemetry.Throttling;

namespace Store.Backup.Backups;

/// <summary>
/// Takes a backup. The member's snapshot is copied to scratch space and uploaded from there, so a slow backup target
/// never keeps a view of the member's state open.
/// </summary>
/// <param name="fullRateLimit">The rate limit for full backups in bytes per second, or 0 for no limit.</param>
public sealed class BackupCreator(
    LocalMember member,
    BackupWriter writer,
    ScratchSpace scratch,
    long fullRateLimit,
    string? clusterName,
    TimeProvider time
)
{
    /// <summary>
    /// The rate limit, in bytes per second, for reading, transferring, storing and verifying an incremental backup. At
    /// 2,000 writes per second and a two-second interval, each stage takes 125 ms and does not monopolize a CPU that
    /// client requests need. For larger backups, the agent raises the limit for the stages that it runs. Those stages
    /// then take the same time, so backups keep up with the write rate.
    /// </summary>
    const long IncrementalRateLimit = 32 << 20;
    const int StagesPerSecond = 8;

    /// <summary>Takes a full backup.</summary>
    /// <param name="newest">The latest backup that led to the member's data.</param>
    /// <param name="lineage">The new backup is part of its history, if the member still continues that.</param>
    /// <param name="sequence">See <see cref="Manifest.Sequence"/>.</param>
    /// <param name="onStarted">
    /// A callback that receives the draft manifest long before the backup is published, so that incremental backups can
    /// build on the draft.
    /// </param>
    public async Task<Manifest> CreateFullAsync(
        Manifest? newest,
        Lineage lineage,
        long sequence,
        Action<Manifest> onStarted,
        CancellationToken cancellationToken
    )
    {
        using var copy = await member.CopyAsync(
            newest?.To ?? 0,
            full: true,
            withHash: false,
            fullRateLimit,
            cancellationToken
        ) ?? throw new BackupException(BackupFailure.Member, "the member rejected the request for a full snapshot");
        var draft = CreateDraft(copy.Header, lineage) with { Sequence = sequence };
        var previous = newest is not null && BackupComparison.ContinuesFrom(copy.Header, newest) ? newest : null;
        // The times before a fork or a gap belong to the previous history.
        var hasEarlierPoints = previous is not null && lineage.Forks.All(fork => fork.History != previous.History);
        draft = draft with
        {
            History = previous is not null && previous.History == lineage.History ? previous.History : draft.History,
            Previous = previous?.To,
            Points = hasEarlierPoints ? draft.Points : [draft.Points[^1]],
        };
        onStarted(draft);
        return await StoreAsync(copy, draft, fullRateLimit, cancellationToken);
    }

    /// <summary>Takes an incremental backup.</summary>
    /// <param name="withHash">
    /// Whether to include the member's KV hash, which restore verification compares with the restored data.
    /// </param>
    /// <returns>
    /// The manifest, or <c>null</c> if a full backup is required because the member's history does not continue from
    /// the backup in <paramref name="after"/>.
    /// </returns>
    public async Task<Manifest?> CreateIncrementalAsync(
        Manifest after,
        Lineage lineage,
        bool withHash,
        CancellationToken cancellationToken
    )
    {
        using var copy = await member.CopyAsync(
            after.To,
            full: false,
            withHash,
            IncrementalRateLimit,
            cancellationToken
        );
        if (copy is null || !BackupComparison.ContinuesFrom(copy.Header, after))
            return null;
        var draft = CreateDraft(copy.Header, lineage) with
        {
            Kind = BackupKind.Incremental,
            From = after.To,
            History = after.History,
            Sequence = after.Sequence,
        };
        return await StoreAsync(
            copy,
            draft,
            Math.Max(IncrementalRateLimit, StagesPerSecond * draft.PlainBytes),
            cancellationToken
        );
    }

    internal static string NewId(DateTimeOffset now) =>
        BackupName.NewId(now, BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))));

    async Task<Manifest> StoreAsync(
        SnapshotStream copy,
        Manifest draft,
        long bytesPerSecond,
        CancellationToken cancellationToken
    )
    {
        var throttle = TokenBucket.ForBytes(bytesPerSecond, burst: TimeSpan.FromSeconds(1), time);
        using var file = new ScratchFile(scratch, draft.Id + ".copy", draft.PlainBytes);
        await SaveAsync(copy, file.Path, throttle, cancellationToken);
        return await writer.WriteAsync(draft, ConsumeAsync(file, cancellationToken), throttle, cancellationToken);
    }

    /// <summary>Creates the draft manifest of a full backup that starts a new history.</summary>
    Manifest CreateDraft(CopyHeader head, Lineage lineage)
    {
        if (FeatureLevels.CheckCluster(head.FeatureLevel) is { } problem)
            throw new BackupException(BackupFailure.Misconfigured, $"the agent cannot take a backup: {problem}");
        var id = NewId(time.GetUtcNow());
        return new()
        {
            FeatureLevel = head.FeatureLevel,
            Id = id,
            History = id,
            Forks = lineage.Forks is [] ? null : [.. lineage.Forks],
            Recovery = lineage.Recovery,
            Kind = BackupKind.Full,
            ClusterId = BackupName.FormatId(head.ClusterId),
            Incarnation = BackupName.FormatId(head.Incarnation),
            ClusterName = clusterName,
            MemberId = BackupName.FormatId(head.MemberId),
            From = 0,
            To = head.Revision,
            Compacted = head.CompactRevision,
            AppliedIndex = head.AppliedIndex,
            RevisionChecksum = head.Checksum,
            KvHash = head.HasKvHash ? head.KvHash : null,
            Points =
            [
                .. head.EarlierPoints.Select(each =>
                    PointOf(each.Revision, each.TimeMs, each.ClockEra, each.ClockOffsetMs)
                ),
                PointOf(head.Revision, head.TimeMs, head.ClockEra, head.ClockOffsetMs) with
                {
                    LagMs = head.HasLagMs ? head.LagMs : null,
                },
            ],
            PlainBytes = head.SizeBytes,
            Parts = [],
            Version = head.Version,
        };
    }

    static RecoveryPoint PointOf(long revision, long timeMs, uint era, long offsetMs) =>
        new(revision, DateTimeOffset.FromUnixTimeMilliseconds(timeMs)) { Era = era, OffsetMs = offsetMs };

    static async Task SaveAsync(
        SnapshotStream copy,
        string path,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var file = PrivateFile.Create(path, Disk.MaxCallBytes);
            await foreach (var blob in copy.ReadAsync(cancellationToken))
            {
                await file.WriteAsync(blob, cancellationToken);
                await throttle.WaitAsync(blob.Length, cancellationToken);
            }
        }
        catch (IOException e)
        {
            throw new BackupException(
                BackupFailure.Full,
                $"{path}: cannot save the member's snapshot: {e.Message}; the free space in --scratch-dir must exceed"
                    + $" the size of the database",
                e
            );
        }
    }

    /// <summary>
    /// Reads a file and then deletes it, so that the verification of the uploaded backup can reuse its space.
    /// </summary>
    static async IAsyncEnumerable<ReadOnlyMemory<byte>> ConsumeAsync(
        ScratchFile copy,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var consumed = copy;
        await using var file = new FileStream(
            copy.Path,
            FileMode.Open,
            FileAccess.Read,
            FileShare.Read,
            bufferSize: 0,
            FileOptions.SequentialScan
        );
        var piece = new byte[Disk.MaxCallBytes];
        while (await file.ReadAsync(piece, cancellationToken) is > 0 and var count)
            yield return piece.AsMemory(0, count);
    }
}
