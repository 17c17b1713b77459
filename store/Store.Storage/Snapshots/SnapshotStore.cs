using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>A snapshot that has arrived whole and is durable, but not in use. Tell the core;
/// <see cref="SnapshotStore.Install"/> it when the core accepts, else dispose.</summary>
public sealed class ReceivedSnapshot(string folder, SnapshotMetadata metadata) : IDisposable
{
    public SnapshotMetadata Metadata => metadata;

    internal string Folder => folder;

    internal bool IsInstalled { get; set; }

    /// <summary>Removes it unless it was to be installed.</summary>
    public void Dispose()
    {
        if (!IsInstalled && Directory.Exists(Folder))
            StateDirectories.Remove(Folder);
    }
}

/// <summary>Snapshots of the whole state between members. Safe for several at a time.</summary>
public sealed class SnapshotStore
{
    internal static readonly RocksOptions ForALook = new() { MemtableBytes = 1 << 20, BlockCacheBytes = 1 << 20 };

    readonly StateDirectories folders;
    readonly DiskReserve? reserve;

    internal SnapshotStore(StateDirectories folders, DiskReserve? reserve = null) =>
        (this.folders, this.reserve) = (folders, reserve);

    /// <summary>
    /// Makes a checkpoint to send. Blocks for a flush, and while the index of keys is being saved; safe beside writers.
    /// What it stands for is read from the checkpoint itself, whatever was written meanwhile.
    /// </summary>
    /// <param name="describe">Reads index, term and config from the rows of the state.</param>
    public OutgoingSnapshot Create(RocksEngine engine, Func<IKeyValueEngine, SnapshotMetadata> describe)
    {
        var folder = folders.NewOutgoing();
        engine.Checkpoint(folder);
        try
        {
            // Opened for writing it would begin to compact, and replace files that the next checkpoint has, too.
            using var copy = RocksEngine.OpenReadOnly(folder, ForALook);
            return new(folder, describe(copy), copy.Files(), engine.Corruption);
        }
        catch (Exception e)
        {
            if (e is StorageException { IsCorruption: true, InnerException: { } cause })
                engine.Corruption.Report($"a snapshot of the state cannot be read: {cause.Message.TrimEnd()}");
            StateDirectories.Remove(folder);
            throw;
        }
    }

    /// <summary>
    /// Writes the pieces of a <see cref="SnapshotSender"/> to disk. Throws <see cref="StorageException"/> when they are
    /// not all there and intact, or do not fit on the disk; nothing is left behind then.
    /// </summary>
    public async Task<ReceivedSnapshot> ReceiveAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> pieces,
        CancellationToken cancellationToken
    )
    {
        var folder = folders.NewEngine();
        using var receiver = new SnapshotReceiver(folder, FreeBytes);
        await foreach (var piece in pieces.WithCancellation(cancellationToken))
            receiver.Take(piece.Span);
        if (receiver.Completed is not { } metadata)
            throw new StorageException(
                "the received snapshot cannot be used: it ended too early; the leader sends it again"
            );
        receiver.IsHandedOver = true;
        return new(folder, metadata);
    }

    /// <summary>The reserve is not for snapshots, except for one that is no larger than what a start writes.</summary>
    long FreeBytes() => Math.Max(reserve?.Measure().Bytes ?? long.MaxValue, DiskReserve.StartupBytes);

    /// <summary>
    /// Verifies every file of a received state against the checksums that were computed when it was first written, and
    /// that the state opens. Changes nothing.
    /// </summary>
    /// <param name="describe">Reads what a start reads, as far as that is soon done, and tells what the state stands
    /// for.</param>
    /// <exception cref="StorageException">It cannot be used, or is not what its sender says.</exception>
    public static void Check(ReceivedSnapshot received, Func<IKeyValueEngine, SnapshotMetadata> describe)
    {
        SnapshotMetadata found;
        try
        {
            using var copy = RocksEngine.OpenReadOnly(received.Folder, ForALook);
            VerifyFiles(received.Folder, copy.Files());
            found = describe(copy);
        }
        // Whatever its reader did not expect.
        catch (Exception e)
        {
            throw new StorageException($"the received snapshot cannot be used: {e.Message}", e);
        }
        if (found != received.Metadata)
            throw new StorageException(
                $"the received snapshot cannot be used: it holds the state at entry {found.Index} of term"
                    + $" {found.Term}, and is said to be that at {received.Metadata.Index} of {received.Metadata.Term}"
            );
    }

    /// <summary>SST files are not read again: the receiver computed their checksums while it wrote them.</summary>
    static void VerifyFiles(string folder, List<StateFile> written)
    {
        var parts = SnapshotManifest.Read(folder)!.Parts.ToDictionary(part => part.Name, StringComparer.Ordinal);
        var reader = new ScrubReader(pace: _ => { });
        foreach (var table in written.Where(file => file.IsTable))
        {
            var part = parts.GetValueOrDefault(table.Name);
            if ((part.SizeBytes, part.Crc) != (table.SizeBytes, table.Crc ?? part.Crc))
                throw new InvalidDataException($"file {table.Name} does not match the checksum in the MANIFEST");
        }
        var manifest = Path.Combine(folder, written.Single(file => file.IsManifest).Name);
        var problem = reader.FindCorruption(manifest, file => StateFileChecks.Manifest(file, file.Length));
        if (parts.ContainsKey(ChunkFile.FileName))
            problem ??= reader.FindCorruption(Path.Combine(folder, ChunkFile.FileName), StateFileChecks.SavedIndex);
        if (problem is not null)
            throw new InvalidDataException(problem);
    }

    /// <summary>
    /// Puts the received state in the place of the current one, in one durable step, and opens it. The old engine goes
    /// on answering until it is discarded (<see cref="RocksEngine.Discard"/>). The log may be restarted after the new
    /// state before or after (<see cref="BootRule"/>).
    /// </summary>
    public RocksEngine Install(ReceivedSnapshot received, RocksOptions options)
    {
        Invariant.Require(!received.IsInstalled);
        // First: the log may begin behind this snapshot already. If this fails, the next start puts it in use.
        received.IsInstalled = true;
        folders.Use(received.Folder, new(received.Metadata.Index, received.Metadata.Term));
        return RocksEngine.Open(received.Folder, options with { Reserve = reserve });
    }
}
