using Store.Raft;

namespace Store.Storage;

/// <summary>A checkpoint of the state that can be sent any number of times (<see cref="SnapshotSender"/>). Dispose it
/// when the last sending is over: it holds disk space.</summary>
public sealed class OutgoingSnapshot : IDisposable
{
    internal OutgoingSnapshot(string folder, SnapshotMetadata metadata)
    {
        Folder = folder;
        Metadata = metadata;
        Files =
        [
            .. new DirectoryInfo(folder)
                .GetFiles()
                .Where(file => IsState(file.Name))
                .OrderBy(file => file.Name, StringComparer.Ordinal)
                .Select(file => new CheckpointFile(file.Name, file.Length, file.LastWriteTimeUtc)),
        ];
    }

    public SnapshotMetadata Metadata { get; }

    internal string Folder { get; }

    internal IReadOnlyList<CheckpointFile> Files { get; }

    /// <summary>What RocksDB writes beside the state is of no use elsewhere.</summary>
    static bool IsState(string name) =>
        name is not "LOCK" and not "LOG" and not "IDENTITY" && !name.StartsWith("LOG.old", StringComparison.Ordinal);

    public void Dispose() => StateFolders.Remove(Folder);
}

/// <summary>Two checkpoints have an equal one where both have a hard link to the same file.</summary>
readonly record struct CheckpointFile(string Name, long SizeBytes, DateTime Written);
