using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Scratch;
using Store.State;
using Store.Storage;

namespace Store.Agent.Restore;

/// <summary>The content of a chain of backups, unpacked and opened, as the backend of one revision. Dispose it, and the
/// files are gone.</summary>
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

    string Folder => scratch.PathOf(name);

    /// <summary>Reads the archives: not after they were disposed of.</summary>
    public BackendChain Backend => new(links, new(Plan.Until));

    /// <summary>The same, with every revision since the first backup was compacted.</summary>
    public BackendChain History => new(links, new(Plan.Until)) { KeepsHistory = true };

    /// <param name="scratch">Takes the content unpacked, in a folder of its own.</param>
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
            PrivateFile.CreateFolder(unpacked.Folder);
            foreach (var (backup, content) in NeededOf(plan))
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
    /// A backup may hold several contents: deltas that were put together. One is left out when it ends before the
    /// backup in front of it does, or when the wanted revision was reached before it. One that ends exactly at that
    /// revision is needed even so: it may hold changes that have no revision, such as leases.
    /// </summary>
    internal static IEnumerable<(Manifest Backup, BackupContent Content)> NeededOf(RecoveryPlan plan)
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
            if (!ManifestValidator.IsName(content.Id))
                throw new BackupException(
                    BackupFailure.Damaged,
                    $"backup {backup.Id} names a content {content.Id}, which is no name of one"
                );
            var file = new ScratchFile(
                scratch,
                Path.Combine(name, content.Id + ".db"),
                backup.PlainBytesOf(content),
                together: Plan.Chain.Sum(each => each.PlainBytes)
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
            throw new BackupException(BackupFailure.Damaged, $"backup {backup.Id} does not open: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        foreach (var archive in archives)
            archive.Dispose();
        foreach (var file in files)
            file.Dispose();
        if (Directory.Exists(Folder))
            Directory.Delete(Folder, recursive: true);
    }
}
