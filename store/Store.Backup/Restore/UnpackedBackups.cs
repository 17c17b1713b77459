using System.Collections.Concurrent;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Scratch;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.Storage;
using Store.Storage.Files;
using Store.Storage.Import;

namespace Store.Backup.Restore;

/// <summary>
/// A chain of backups that is open as the backend at one revision. Backups of feature level 1 are unpacked into files,
/// which disposing deletes. Later ones are downloaded while they are read, so reading can report damage too.
/// </summary>
public sealed class UnpackedBackups : IDisposable
{
    /// <summary>A file needs buffers for whole parts, and a later snapshot only its index.</summary>
    const int ParallelFiles = 4,
        ParallelIndexes = 32;

    readonly ScratchSpace scratch;
    readonly long unpackedBytes;
    readonly string name = $"restore-{Guid.NewGuid():N}";
    readonly ConcurrentStack<IDisposable> owned = [];
    List<Unpacked> chain = [];
    readonly List<IndexedBlock> selected = [];
    RowReader? rows;

    /// <summary>An open snapshot.</summary>
    /// <param name="Earlier">The states that it has before its last one, oldest first.</param>
    sealed record Unpacked(ChainLink Link, Position Position, IReadOnlyList<Position> Earlier, BlockContent? Blocks);

    UnpackedBackups(ScratchSpace scratch, RecoveryPlan plan)
    {
        this.scratch = scratch;
        Plan = plan;
        unpackedBytes = ScratchBytesOf(plan);
    }

    public RecoveryPlan Plan { get; }

    string DirectoryPath => scratch.PathOf(name);

    /// <summary>
    /// The backend at the plan's revision. It must not be used after disposal.
    /// </summary>
    public BackendChain Backend => new(Links(), new(Plan.Until));

    /// <summary>
    /// A backend like <see cref="Backend"/> that also includes every revision since the compaction revision of the
    /// first backup.
    /// </summary>
    public BackendChain History => new(Links(), new(Plan.Until)) { KeepsHistory = true };

    /// <summary>Returns a backend like <see cref="Backend"/>. See <see cref="BackendChain.Compacted"/>.</summary>
    public BackendChain CompactedAt(long revision) =>
        new(Links(), new(Plan.Until)) { Compacted = new Revision(revision) };

    /// <summary>Returns the content of one backup that can replace the plan's incremental backups.</summary>
    internal IReadOnlyList<BackendBucket> Merge()
    {
        var states = EarlierStates.Record([
            .. chain.Select(file => (file.Link, file.Position.AppliedIndex, file.Earlier.Count > 0)),
        ]);
        return [.. Backend.Buckets.Append(states).OrderBy(bucket => bucket.Name, StringComparer.Ordinal)];
    }

    /// <summary>Returns the links that the chain would have if its last file had never been merged.</summary>
    List<ChainLink> Links()
    {
        var (last, state) = (chain[^1], Plan.State.Position);
        var links = chain.SkipLast(1).Select(file => file.Link).ToList();
        var reached = chain.Count > 1 ? chain[^2].Position : default;
        if (last.Earlier.LastOrDefault(earlier => earlier < state) is var previous && previous > reached)
            links.Add(EarlierStates.RewindWithoutKeys(last.Link, previous.AppliedIndex));
        links.Add(
            last.Earlier.Contains(state)
                ? EarlierStates.Rewind(last.Link, state.AppliedIndex, new(state.Revision))
                : last.Link
        );
        return links;
    }

    /// <summary>Returns the size of the files that a plan's backups of feature level 1 unpack to.</summary>
    public static long ScratchBytesOf(RecoveryPlan plan) =>
        plan.Chain.Where(backup => !backup.IsStreamed).Sum(backup => backup.PlainBytes);

    /// <summary>Opens the backups of a plan.</summary>
    /// <param name="scratch">The scratch space in which a directory is created for unpacked files.</param>
    public static async Task<UnpackedBackups> OpenAsync(
        RecoveryPlan plan,
        BackupReader reader,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    ) => await OpenAsync(plan, reader, scratch, onlyKey: default, cancellationToken);

    /// <param name="onlyKey">A key to which the rows may be limited, or nothing for all rows.</param>
    internal static async Task<UnpackedBackups> OpenAsync(
        RecoveryPlan plan,
        BackupReader reader,
        ScratchSpace scratch,
        ReadOnlyMemory<byte> onlyKey,
        CancellationToken cancellationToken
    )
    {
        var unpacked = new UnpackedBackups(scratch, plan);
        try
        {
            await unpacked.OpenAllAsync(reader, cancellationToken);
            unpacked.SelectRows(reader, onlyKey, cancellationToken);
            return unpacked;
        }
        catch
        {
            unpacked.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns a revision after which more than a number of blocks have the selected rows, or <c>null</c> if there is
    /// none. Each of them has a row, unless a filter has erred.
    /// </summary>
    internal long? RevisionBeforeLastBlocks(long count) =>
        selected.Count > count ? selected[^((int)count + 1)].FirstRevision - 1 : null;

    /// <summary>
    /// Returns the snapshot files that a plan requires. A backup that was created by concatenating incremental backups
    /// contains several files. A file is skipped if the preceding backup already extends past it, or if it follows the
    /// plan's state.
    /// </summary>
    internal static IEnumerable<(Manifest Backup, BackupContent Content)> RequiredContents(RecoveryPlan plan)
    {
        var (state, reached) = (plan.State.Position, default(Position?));
        foreach (var backup in plan.Chain)
        {
            foreach (var content in BackupStates.Contents(backup))
            {
                var isLast = ReferenceEquals(backup, plan.Chain[^1]) && content.Position >= state;
                if (!isLast && content.Position <= reached)
                    continue;
                yield return (backup, content);
                if (isLast)
                    yield break;
                reached = content.Position;
            }
        }
    }

    static List<Position> EarlierStatesOf(Manifest backup, BackupContent content)
    {
        var start = BackupStates.Contents(backup).LastOrDefault(other => other.FirstPart < content.FirstPart)?.Position;
        return
        [
            .. BackupStates
                .Of(backup)
                .Select(state => state.Position)
                .Where(state => state < content.Position && !(state <= start)),
        ];
    }

    async Task OpenAllAsync(BackupReader reader, CancellationToken cancellationToken)
    {
        var required = RequiredContents(Plan).ToList();
        var opened = new Unpacked[required.Count];
        var hasFiles = required.Exists(each => !each.Backup.IsStreamed);
        if (hasFiles)
            PrivateFile.CreateDirectory(DirectoryPath);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = hasFiles ? ParallelFiles : ParallelIndexes,
            CancellationToken = cancellationToken,
        };
        // The newest backups come first, because a merge may soon remove them.
        await Parallel.ForEachAsync(required.Index().Reverse(), options, async (each, token) =>
        {
            var (backup, content) = each.Item;
            var blocks = backup.IsStreamed ? await BlockContent.OpenAsync(reader, backup, content, token) : null;
            var read = blocks is null
                ? (await UnpackAsync(backup, content, reader, token)).Read
                : ReaderOf(blocks, cancellationToken);
            opened[each.Index] = new(
                new(read, new(content.To)),
                content.Position,
                EarlierStatesOf(backup, content),
                blocks
            );
        });
        chain = [.. opened];
    }

    Func<string, IEnumerable<BackendPair>> ReaderOf(BlockContent blocks, CancellationToken cancellationToken) =>
        bucket => bucket == BucketChunk.Rows ? rows!.Read(blocks) : blocks.Read(bucket, cancellationToken);

    /// <summary>Skips the blocks that an earlier snapshot covers, that follow the plan, or that lack the key.</summary>
    void SelectRows(BackupReader reader, ReadOnlyMemory<byte> onlyKey, CancellationToken cancellationToken)
    {
        var hash = KeyFilter.HashOf(onlyKey.Span);
        List<BlockRange> ranges = [];
        var reached = 0L;
        foreach (var each in chain)
        {
            ranges.AddRange(each.Blocks?.RangesOf(IsSelected) ?? []);
            reached = Math.Max(reached, each.Position.Revision);
        }
        selected.AddRange(ranges.SelectMany(range => range.Content.Blocks.Skip(range.First).Take(range.Count)));
        owned.Push(rows = new(ranges, reader.Advanced, cancellationToken));

        bool IsSelected(IndexedBlock block) =>
            block.Bucket == BucketChunk.Rows
            && block.LastRevision > reached
            && block.FirstRevision <= Plan.Until
            && (onlyKey.IsEmpty || KeyFilter.MayContain(block.Filter.Span, hash));
    }

    async Task<SnapshotArchive> UnpackAsync(
        Manifest backup,
        BackupContent content,
        BackupReader reader,
        CancellationToken cancellationToken
    )
    {
        var file = new ScratchFile(
            scratch,
            Path.Combine(name, $"{Guid.NewGuid():N}.db"),
            backup.PlainBytesOf(content),
            totalBytes: unpackedBytes
        );
        owned.Push(file);
        await reader.SaveAsync(backup, content, file.Path, cancellationToken);
        var archive = Open(backup, file.Path);
        owned.Push(archive);
        return archive;
    }

    static SnapshotArchive Open(Manifest backup, string path)
    {
        try
        {
            return SnapshotArchive.Open(path, HashCheck.Required);
        }
        catch (StorageException e)
        {
            throw new BackupException(BackupFailure.Damaged, $"cannot open backup {backup.Id}: {e.Message}", e)
            {
                BackupId = backup.Id,
            };
        }
    }

    public void Dispose()
    {
        while (owned.TryPop(out var resource))
            resource.Dispose();
        if (Directory.Exists(DirectoryPath))
            Directory.Delete(DirectoryPath, recursive: true);
    }
}
