using Store.Protocol;
using Store.Raft.Log;
using Store.Storage.Engine;
using Store.Storage.Files;

namespace Store.Storage.Snapshots;

/// <summary>
/// Represents a checkpoint of the state that a <see cref="SnapshotSender"/> can send any number of times. Dispose it
/// after the last transfer to release its disk space.
/// </summary>
public sealed class OutgoingSnapshot : IDisposable
{
    readonly EngineCorruption source;
    readonly DeletionHold hold;

    /// <summary>
    /// Selects the files to send. Only files that can be verified are sent. RocksDB recreates the other files, such as
    /// OPTIONS.
    /// </summary>
    /// <param name="written">The files of the checkpoint, according to its MANIFEST.</param>
    /// <param name="source">The corruption tracker of the engine that shares its files with the checkpoint.</param>
    internal OutgoingSnapshot(
        string directory,
        SnapshotMetadata metadata,
        List<StateFile> written,
        EngineCorruption source,
        DeletionHold hold
    )
    {
        DirectoryPath = directory;
        Metadata = metadata;
        this.hold = hold;
        this.source = source;
        var manifest = written.Single(file => file.IsManifest).Name;
        Verify(manifest, () => VerifyFile(manifest, file => StateFileChecks.Manifest(file, file.Length)));
        Tables = written.Where(file => file.IsTable).ToDictionary(file => file.Name, StringComparer.Ordinal);
        string[] index = HasIntactIndex() ? [ChunkFile.FileName] : [];
        var files = new List<CheckpointFile>();
        foreach (
            var name in Tables.Keys.Concat([manifest, StateFile.CurrentName, .. index]).Order(StringComparer.Ordinal)
        )
        {
            var file = new FileInfo(Path.Combine(directory, name));
            Verify(name, () => files.Add(new(name, file.Length, file.LastWriteTimeUtc)));
        }
        Files = files;
    }

    public SnapshotMetadata Metadata { get; }

    internal string DirectoryPath { get; }

    internal IReadOnlyList<CheckpointFile> Files { get; }

    /// <summary>
    /// The recorded sizes and checksums of the SST files, which are verified while the files are sent.
    /// </summary>
    internal IReadOnlyDictionary<string, StateFile> Tables { get; }

    /// <summary>Runs an operation that reads or checks a file. Corruption is reported to the source engine.</summary>
    /// <exception cref="StorageException">The operation failed.</exception>
    internal void Verify(string name, Action operation) =>
        Disk.Try(Path.Combine(DirectoryPath, name), "cannot be read", () =>
        {
            try
            {
                operation();
            }
            catch (Exception e) when (StorageFaults.IsUnreadable(e))
            {
                var problem = $"database file {name} cannot be sent: {e.Message}";
                source.Report(problem);
                throw new StorageException(ExitCode.DataCorrupt, problem, e) { IsCorruption = true };
            }
        });

    /// <summary>
    /// Returns whether the saved index is intact. The index only speeds up loading, so a corrupt index is omitted from
    /// the snapshot.
    /// </summary>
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
        using var file = File.OpenRead(Path.Combine(DirectoryPath, name));
        verify(file);
    }

    public void Dispose() => hold.Defer(() => StateDirectories.Remove(DirectoryPath));
}

/// <summary>
/// Identifies a checkpoint file. Two values are equal when two checkpoints have hard links to the same file.
/// </summary>
readonly record struct CheckpointFile(string Name, long SizeBytes, DateTime Written);
