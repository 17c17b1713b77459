using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Scratch;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.Storage;
using Store.Storage.Restore;

namespace Store.Agent.Restore;

/// <summary>
/// A chain of backups that has been unpacked and opened as the backend at one revision. Disposing it deletes the files.
/// </summary>
public sealed class UnpackedBackups : IDisposable
{
    readonly ScratchSpace scratch;
    readonly string name = $"restore-{Guid.NewGuid():N}";
    readonly List<ScratchFile> files = [];
    readonly List<SnapshotArchive> archives = [];
    readonly List<ChainLink> links = [];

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
    public BackendChain Backend => new(links, new(Plan.Until));

    /// <summary>
    /// A backend like <see cref="Backend"/> that also includes every revision since the compaction revision of the
    /// first backup.
    /// </summary>
    public BackendChain History => new(links, new(Plan.Until)) { KeepsHistory = true };

    /// <summary>Returns a backend like <see cref="Backend"/>. See <see cref="BackendChain.Compacted"/>.</summary>
    public BackendChain CompactedAt(long revision) =>
        new(links, new(Plan.Until)) { Compacted = new Revision(revision) };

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
    /// contains several files. A file is skipped if the preceding backup already extends past it, or if an earlier file
    /// already reaches the target revision. A file that ends exactly at the target revision is still required, because
    /// it may contain changes that have no revision, such as lease changes.
    /// </summary>
    internal static IEnumerable<(Manifest Backup, BackupContent Content)> RequiredContents(RecoveryPlan plan)
    {
        var reached = 0L;
        foreach (var backup in plan.Chain)
        {
            var contents = backup.Contents;
            for (var i = 0; i < contents.Length; i++)
            {
                if (
                    contents[i].To >= reached
                    && (i == 0 || contents[i].To <= plan.Until || contents[i - 1].To < plan.Until)
                )
                    yield return (backup, contents[i]);
            }
            reached = Math.Max(reached, backup.To);
        }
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
            links.Add(new(archive.Read, new(content.To)));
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
