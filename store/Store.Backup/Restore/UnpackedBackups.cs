using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Scratch;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.Storage;
using Store.Storage.Files;
using Store.Storage.Import;

namespace Store.Backup.Restore;

/// <summary>
/// A chain of backups that has been unpacked and opened as the backend at one revision. Disposing it deletes the files.
/// </summary>
public sealed class UnpackedBackups : IDisposable
{
    readonly ScratchSpace scratch;
    readonly string name = $"restore-{Guid.NewGuid():N}";
    readonly List<ScratchFile> files = [];
    readonly List<SnapshotArchive> archives = [];
    readonly List<Unpacked> chain = [];

    /// <summary>An open snapshot file.</summary>
    /// <param name="Earlier">The states that the file has before its last one, oldest first.</param>
    sealed record Unpacked(ChainLink Link, Position Position, IReadOnlyList<Position> Earlier);

    UnpackedBackups(ScratchSpace scratch, RecoveryPlan plan)
    {
        this.scratch = scratch;
        Plan = plan;
    }

    public RecoveryPlan Plan { get; }

    string DirectoryPath => scratch.PathOf(name);

    /// <summary>
    /// The backend at the plan's revision. It reads from the archives and must not be used after disposal.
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

    /// <summary>Downloads and opens the backups of a plan.</summary>
    /// <param name="scratch">The scratch space in which a directory is created for the unpacked content.</param>
    public static async Task<UnpackedBackups> OpenAsync(
        RecoveryPlan plan,
        BackupReader reader,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    )
    {
        var unpacked = new UnpackedBackups(scratch, plan);
        try
        {
            PrivateFile.CreateDirectory(unpacked.DirectoryPath);
            foreach (var (backup, content) in RequiredContents(plan))
                await unpacked.UnpackAsync(backup, content, reader, cancellationToken);
            return unpacked;
        }
        catch
        {
            unpacked.Dispose();
            throw;
        }
    }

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

    async Task UnpackAsync(
        Manifest backup,
        BackupContent content,
        BackupReader reader,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (!ManifestValidator.IsBackupId(content.Id))
                throw new BackupException(
                    BackupFailure.Damaged,
                    $"backup {backup.Id} refers to the invalid content ID {content.Id}"
                );
            var file = new ScratchFile(
                scratch,
                Path.Combine(name, content.Id + ".db"),
                backup.PlainBytesOf(content),
                totalBytes: Plan.Chain.Sum(each => each.PlainBytes)
            );
            files.Add(file);
            await reader.ReadAsync(backup, content, file.Path, cancellationToken);
            var archive = Open(backup, file.Path);
            archives.Add(archive);
            chain.Add(new(new(archive.Read, new(content.To)), content.Position, EarlierStatesOf(backup, content)));
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Damaged)
        {
            throw new BackupException(e.Failure, e.Message, e) { BackupId = backup.Id };
        }
    }

    static SnapshotArchive Open(Manifest backup, string path)
    {
        try
        {
            return SnapshotArchive.Open(path, HashCheck.Required);
        }
        catch (StorageException e)
        {
            throw new BackupException(BackupFailure.Damaged, $"cannot open backup {backup.Id}: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        foreach (var archive in archives)
            archive.Dispose();
        foreach (var file in files)
            file.Dispose();
        if (Directory.Exists(DirectoryPath))
            Directory.Delete(DirectoryPath, recursive: true);
    }
}
