using Store.Protocol;
using Store.Raft;

namespace Store.Storage;

/// <summary>A checkpoint of the state that can be sent any number of times (<see cref="SnapshotSender"/>). Dispose it
/// when the last transfer is over: it holds disk space.</summary>
public sealed class OutgoingSnapshot : IDisposable
{
    readonly EngineCorruption source;

    /// <summary>Only files that can be verified are sent. RocksDB recreates the others, such as OPTIONS.</summary>
    /// <param name="written">The files of the checkpoint, according to its MANIFEST.</param>
    /// <param name="source">Of the engine that the checkpoint shares its files with.</param>
    internal OutgoingSnapshot(
        string folder,
        SnapshotMetadata metadata,
        List<StateFile> written,
        EngineCorruption source
    )
    {
        (Folder, Metadata, this.source) = (folder, metadata, source);
        var manifest = written.Single(file => file.IsManifest).Name;
        Verify(manifest, () => VerifyFile(manifest, file => StateFileChecks.Manifest(file, file.Length)));
        Tables = written.Where(file => file.IsTable).ToDictionary(file => file.Name, StringComparer.Ordinal);
        string[] index = HasIntactIndex() ? [ChunkFile.FileName] : [];
        var files = new List<CheckpointFile>();
        foreach (
            var name in Tables.Keys.Concat([manifest, StateFile.CurrentName, .. index]).Order(StringComparer.Ordinal)
        )
        {
            var file = new FileInfo(Path.Combine(folder, name));
            Verify(name, () => files.Add(new(name, file.Length, file.LastWriteTimeUtc)));
        }
        Files = files;
    }

    public SnapshotMetadata Metadata { get; }

    internal string Folder { get; }

    internal IReadOnlyList<CheckpointFile> Files { get; }

    /// <summary>The SST files as they were written. They are verified while they are sent.</summary>
    internal IReadOnlyDictionary<string, StateFile> Tables { get; }

    /// <summary>Runs an operation that reads or checks a file. Corruption is reported to the source engine.</summary>
    /// <exception cref="StorageException">The operation failed.</exception>
    internal void Verify(string name, Action operation) => Disk.Try(Path.Combine(Folder, name), "cannot be read", () =>
        {
            try
            {
                operation();
            }
            catch (Exception e) when (StorageFaults.IsUnreadable(e))
            {
                var problem = $"file {name} of the state cannot be sent: {e.Message}";
                source.Report(problem);
                throw new StorageException(ExitCode.DataCorrupt, problem, e) { IsCorruption = true };
            }
        });

    /// <summary>The saved index only speeds up loading, so a corrupt one is left out.</summary>
    bool HasIntactIndex()
    {
        try
        {
            VerifyFile(ChunkFile.FileName, StateFileChecks.SavedIndex);
            return true;
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            return false;
        }
    }

    void VerifyFile(string name, Action<Stream> verify)
    {
        using var file = File.OpenRead(Path.Combine(Folder, name));
        verify(file);
    }

    public void Dispose() => StateDirectories.Remove(Folder);
}

/// <summary>Two checkpoints have an equal one where both have a hard link to the same file.</summary>
readonly record struct CheckpointFile(string Name, long SizeBytes, DateTime Written);
