using Store.Raft;
using Store.Raft.Log;
using Store.State.Engine;
using Store.Storage.Engine;
using Store.Storage.Files;

namespace Store.Storage.Snapshots;

/// <summary>
/// Represents a snapshot that has been fully received and is durable, but is not installed yet. The caller must report
/// the snapshot to the Raft core. If the core accepts it, call <see cref="SnapshotStore.Install"/>. Otherwise, dispose
/// this object.
/// </summary>
public sealed class ReceivedSnapshot(string directory, SnapshotMetadata metadata) : IDisposable
{
    public SnapshotMetadata Metadata => metadata;

    internal string DirectoryPath => directory;

    internal bool IsInstalled { get; set; }

    /// <summary>Deletes the snapshot unless its installation has started.</summary>
    public void Dispose()
    {
        if (!IsInstalled && Directory.Exists(DirectoryPath))
            StateDirectories.Remove(DirectoryPath);
    }
}

/// <summary>
/// Creates, receives and installs the full-state snapshots that members exchange. Concurrent transfers are safe.
/// </summary>
public sealed class SnapshotStore
{
    internal static readonly RocksOptions InspectionOptions = new()
    {
        MemtableBytes = 1 << 20,
        BlockCacheBytes = 1 << 20,
    };

    readonly StateDirectories directories;
    readonly DiskReserve? reserve;
    readonly DeletionHold hold;

    internal SnapshotStore(StateDirectories directories, DiskReserve? reserve = null, DeletionHold? hold = null)
    {
        this.directories = directories;
        this.reserve = reserve;
        this.hold = hold ?? new();
    }

    /// <summary>
    /// Creates a checkpoint to send. Blocks during a flush and while the key index is being saved. Concurrent writes
    /// are safe, because the snapshot's metadata is read from the checkpoint itself.
    /// </summary>
    /// <param name="describe">Reads the index, term and cluster configuration from the state.</param>
    public OutgoingSnapshot Create(RocksEngine engine, Func<IKeyValueEngine, SnapshotMetadata> describe)
    {
        var directory = directories.NewOutgoing();
        engine.Checkpoint(directory);
        try
        {
            // Open the checkpoint read-only. Otherwise RocksDB would start compacting it and replace files that the
            // next round could have reused.
            using var copy = RocksEngine.OpenReadOnly(directory, InspectionOptions);
            return new(directory, describe(copy), copy.Files(), engine.Corruption, hold);
        }
        catch (Exception e)
        {
            if (e is StorageException { IsCorruption: true, InnerException: { } cause })
                engine.Corruption.Report($"a database snapshot cannot be read: {cause.Message.TrimEnd()}");
            StateDirectories.Remove(directory);
            throw;
        }
    }

    /// <summary>
    /// Writes the chunks from a <see cref="SnapshotSender"/> to disk. If the transfer fails, its files are deleted.
    /// </summary>
    /// <exception cref="StorageException">
    /// A chunk is missing or corrupt, or the snapshot does not fit on the disk.
    /// </exception>
    public async Task<ReceivedSnapshot> ReceiveAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> chunks,
        CancellationToken cancellationToken
    )
    {
        var directory = directories.NewEngine();
        using var receiver = new SnapshotReceiver(directory, FreeBytes);
        await foreach (var chunk in chunks.WithCancellation(cancellationToken))
            receiver.Receive(chunk.Span);
        if (receiver.Completed is not { } metadata)
            throw new StorageException(
                "the received snapshot cannot be used: the transfer ended prematurely; the leader will resend the"
                    + " snapshot"
            );
        receiver.IsOwnershipTransferred = true;
        return new(directory, metadata);
    }

    /// <summary>
    /// Returns the number of bytes available for a snapshot. The disk reserve is excluded, except that a snapshot of up
    /// to <see cref="DiskReserve.StartupBytes"/> is always allowed.
    /// </summary>
    long FreeBytes() => Math.Max(reserve?.Measure().Bytes ?? long.MaxValue, DiskReserve.StartupBytes);

    /// <summary>
    /// Verifies that a received state can be opened and that every file matches the checksum computed when the file was
    /// first written. Does not modify the snapshot.
    /// </summary>
    /// <param name="describe">
    /// Performs the inexpensive reads that startup performs, and returns the state's metadata.
    /// </param>
    /// <exception cref="StorageException">The snapshot is unusable or does not match the sender's metadata.</exception>
    public static void Check(ReceivedSnapshot received, Func<IKeyValueEngine, SnapshotMetadata> describe)
    {
        SnapshotMetadata found;
        try
        {
            using var copy = RocksEngine.OpenReadOnly(received.DirectoryPath, InspectionOptions);
            VerifyFiles(received.DirectoryPath, copy.Files());
            found = describe(copy);
        }
        // Malformed data can cause any exception in the code that reads it.
        catch (Exception e)
        {
            throw new StorageException($"the received snapshot cannot be used: {e.Message}", e);
        }
        if (found != received.Metadata)
            throw new StorageException(
                $"the received snapshot cannot be used: it contains the state at index {found.Index}, term"
                    + $" {found.Term}, but the sender declared index {received.Metadata.Index}, term"
                    + $" {received.Metadata.Term}"
            );
    }

    /// <summary>
    /// Verifies the received files. SST files are not read again, because the receiver computed their checksums while
    /// writing them.
    /// </summary>
    static void VerifyFiles(string directory, List<StateFile> written)
    {
        var parts = SnapshotManifest.Read(directory)!.Parts.ToDictionary(part => part.Name, StringComparer.Ordinal);
        var reader = new ScrubReader(pace: _ => { });
        foreach (var table in written.Where(file => file.IsTable))
        {
            var part = parts.GetValueOrDefault(table.Name);
            if ((part.SizeBytes, part.Crc) != (table.SizeBytes, table.Crc ?? part.Crc))
                throw new InvalidDataException($"file {table.Name} does not match the checksum in the MANIFEST");
        }
        var manifest = Path.Combine(directory, written.Single(file => file.IsManifest).Name);
        var problem = reader.FindCorruption(manifest, file => StateFileChecks.Manifest(file, file.Length));
        if (parts.ContainsKey(ChunkFile.FileName))
            problem ??= reader.FindCorruption(Path.Combine(directory, ChunkFile.FileName), StateFileChecks.SavedIndex);
        if (problem is not null)
            throw new InvalidDataException(problem);
    }

    /// <summary>
    /// Replaces the current state with the received state in one durable step, and opens it. The old engine continues
    /// to serve reads until <see cref="RocksEngine.Discard"/> is called. The WAL may be reset to the snapshot's index
    /// either before or after this call (see <see cref="BootRule"/>).
    /// </summary>
    public RocksEngine Install(ReceivedSnapshot received, RocksOptions options)
    {
        Invariant.Require(!received.IsInstalled);
        // Set the flag first so that the snapshot is not deleted on failure, because the WAL may already have been
        // reset to it. If the installation fails, the next startup completes it.
        received.IsInstalled = true;
        directories.Activate(received.DirectoryPath, new(received.Metadata.Index, received.Metadata.Term));
        return RocksEngine.Open(received.DirectoryPath, options with { Reserve = reserve, Hold = hold });
    }
}
