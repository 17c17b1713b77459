using System.Buffers;
using System.Diagnostics;
using Store.Protocol;
using Store.State.Engine;
using Store.Storage.Files;

namespace Store.Storage.Engine;

public sealed record RocksOptions
{
    public long MemtableBytes { get; init; } = 32 << 20;
    public long BlockCacheBytes { get; init; } = 32 << 20;

    /// <summary>
    /// The number of files to keep open. A read from any other file must open it and load its metadata.
    /// </summary>
    public int OpenFiles { get; init; } = 512;

    /// <summary>The disk reserve, which is released as needed before flushes and compactions.</summary>
    public DiskReserve? Reserve { get; init; }

    /// <summary>The hold of the data directory. See <see cref="RocksEngine.HoldDeletions"/>.</summary>
    public DeletionHold? Hold { get; init; }

    /// <summary>
    /// A callback that receives the duration of each <see cref="RocksEngine.Write"/> on the calling thread.
    /// </summary>
    public Action<TimeSpan>? Committed { get; init; }

    /// <summary>
    /// A callback that receives the duration of each <see cref="RocksEngine.Flush"/> on the calling thread.
    /// </summary>
    public Action<TimeSpan>? Flushed { get; init; }

    /// <summary>
    /// A callback that receives the first corruption report on the thread that detected the corruption.
    /// </summary>
    public Action<string>? Corrupted { get; init; }
}

/// <summary>
/// Stores the state in RocksDB. RocksDB's own WAL is disabled, and all tables are flushed atomically. A crash can
/// therefore lose the most recent writes, but never leaves a write partially applied. The lost writes are replayed from
/// the Raft log. All methods except <see cref="Write"/> can be called concurrently.
/// </summary>
public sealed class RocksEngine : IKeyValueEngine, IDisposable
{
    readonly string directory;
    readonly RocksOptions options;
    readonly DatabaseHandle database;
    readonly BatchHandle native;

    /// <summary>
    /// Prevents the key index from being saved while a checkpoint is created, so that the index in a checkpoint is
    /// never newer than its rows.
    /// </summary>
    readonly Lock saveLock = new();

    RocksEngine(string directory, RocksOptions options, DatabaseHandle database, EngineCorruption corruption)
    {
        Corruption = corruption;
        this.directory = directory;
        this.options = options;
        this.database = database;
        native = new(database);
    }

    /// <summary>Opens or creates the state in a directory.</summary>
    /// <exception cref="StorageException">The state is corrupt, locked or from a newer version.</exception>
    public static RocksEngine Open(string directory, RocksOptions options)
    {
        Disk.CreateDirectory(directory);
        return Open(directory, options, readOnly: false);
    }

    /// <summary>
    /// Opens the flushed state in read-only mode. Another process may be writing to the directory at the same time.
    /// </summary>
    public static RocksEngine OpenReadOnly(string directory, RocksOptions options) =>
        Open(directory, options, readOnly: true);

    /// <summary>
    /// Runs RocksDB's repair, which writes a new MANIFEST for the table files that are entirely intact, and moves the
    /// others to the subdirectory "lost".
    /// </summary>
    internal static void Repair(string directory)
    {
        using var settings = new RocksSettings(new RocksOptions(), DiskLayout.ForPath(directory));
        try
        {
            nint error = 0;
            RocksApi.rocksdb_repair_db(settings.Database, directory, ref error);
            RocksApi.Check(error);
        }
        catch (RocksException e)
        {
            throw Describe(directory, "the database cannot be repaired", e);
        }
    }

    static RocksEngine Open(string directory, RocksOptions options, bool readOnly)
    {
        try
        {
            var corruption = new EngineCorruption(directory, options.Corrupted);
            var database = DatabaseHandle.Open(directory, options, readOnly, corruption);
            if (!readOnly)
                corruption.Attach(database);
            return new(directory, options, database, corruption);
        }
        catch (RocksException e)
        {
            throw Describe(directory, "the database cannot be opened", e);
        }
    }

    public bool IsCorrupt => Corruption.IsCorrupt;

    internal EngineCorruption Corruption { get; }

    internal string DirectoryPath => directory;

    /// <summary>Lists the files that currently make up the state. A compaction may delete them at any time.</summary>
    internal List<StateFile> Files()
    {
        List<StateFile> files = [];
        Run(directory, "the database files cannot be listed", () => files = database.Files());
        return files;
    }

    /// <summary>
    /// Writes new MANIFEST and CURRENT files from memory. Blocks, but is safe to call concurrently with writes.
    /// </summary>
    internal void RewriteManifest() => Run(directory, "the MANIFEST cannot be rewritten", () =>
        {
            // RocksDB starts a new MANIFEST only when it records a change. Force a change by deleting an unused key and
            // flushing.
            database.LimitManifest(1);
            var change = new EngineBatch();
            change.Delete(Table.Meta, [byte.MaxValue]);
            using var batch = new BatchHandle(database);
            batch.Add(change.Operations[0]);
            batch.Write();
            database.Flush();
            database.LimitManifest(RocksSettings.MaxManifestBytes);
        });

    /// <summary>
    /// Reclaims the disk space of deleted rows. Blocks, but is safe to call concurrently with reads and writes.
    /// </summary>
    public void Compact()
    {
        Flush();
        using var use = database.Use();
        database.Compact();
    }

    public void Write(EngineBatch batch)
    {
        using var use = database.Use();
        var started = Stopwatch.GetTimestamp();
        try
        {
            foreach (var operation in batch.Operations)
                native.Add(operation);
            native.Write();
        }
        catch (RocksException e)
        {
            throw Failed(directory, "the database cannot be written", e);
        }
        native.Clear(batch.SizeBytes);
        options.Committed?.Invoke(Stopwatch.GetElapsedTime(started));
    }

    public ITableLoader Load(Table table) =>
        new RocksLoader(database, table, operation => Run(directory, "the database cannot be written", operation));

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        using var use = database.Use();
        return Get(database.ReadOptions, table, key);
    }

    byte[]? Get(ReadOptionsHandle readOptions, Table table, ReadOnlySpan<byte> key)
    {
        try
        {
            return database.Get(readOptions, table, key);
        }
        catch (RocksException e)
        {
            throw Failed(directory, $"table {RocksSettings.NameOf(table)} cannot be read", e);
        }
    }

    /// <summary>Scans a consistent view of the table as of the start of the enumeration.</summary>
    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
        Scan(null, table, from, to);

    IEnumerable<EngineRow> Scan(
        SnapshotHandle? snapshot,
        Table table,
        ReadOnlyMemory<byte> from,
        ReadOnlyMemory<byte>? to
    )
    {
        using var iterator = new IteratorHandle(database, snapshot, table, to);
        iterator.Seek(from.Span);
        while (HasRow(iterator, table))
        {
            yield return iterator.Row();
            iterator.Next();
        }
    }

    IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Stream(
        SnapshotHandle snapshot,
        Table table,
        byte[] from,
        byte[] to
    )
    {
        // RocksDB allocates a buffer of this size for each file that is open in the scan.
        const int readAheadBytes = 128 << 10;
        using var iterator = new IteratorHandle(database, snapshot, table, to, readAheadBytes);
        var buffer = new ArrayBufferWriter<byte>();
        for (iterator.Seek(from); HasRow(iterator, table); iterator.Next())
            yield return iterator.CopyTo(buffer);
    }

    IEnumerable<byte[]?> Values(SnapshotHandle snapshot, Table table, IEnumerable<byte[]> keys)
    {
        // A seek costs about as much as this many iterator steps.
        const int maxSteps = 32;
        using var iterator = new IteratorHandle(database, snapshot, table, null);
        var steps = maxSteps;
        foreach (var key in keys)
        {
            while (steps < maxSteps && HasRow(iterator, table) && iterator.CompareKey(key) < 0)
            {
                iterator.Next();
                steps++;
            }
            if (steps == maxSteps)
                iterator.Seek(key);
            var hasRow = HasRow(iterator, table);
            yield return hasRow && iterator.CompareKey(key) == 0 ? iterator.Value() : null;
            // An exhausted iterator cannot step forward, so force a seek for the next key.
            steps = hasRow ? 0 : maxSteps;
        }
    }

    bool HasRow(IteratorHandle iterator, Table table)
    {
        try
        {
            return iterator.HasRow();
        }
        catch (RocksException e)
        {
            throw Failed(directory, $"table {RocksSettings.NameOf(table)} cannot be read", e);
        }
    }

    public IEngineSnapshot Snapshot() => new EngineSnapshot(this);

    public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks)
    {
        using var use = database.Use();
        lock (saveLock)
            ChunkFile.Write(directory, chunks, options.Hold);
    }

    public IEnumerable<byte[]> ReadSaved() => ChunkFile.Read(directory);

    /// <summary>Whether a flush or a compaction is running.</summary>
    public bool IsBusy
    {
        get
        {
            using var use = database.Use();
            return database.IsBusy;
        }
    }

    public long AllocatedBytes
    {
        get
        {
            using var use = database.Use();
            return database.Sum("rocksdb.live-sst-files-size") + database.Sum("rocksdb.cur-size-all-mem-tables");
        }
    }

    /// <summary>The size of the obsolete table files that have not been deleted yet.</summary>
    public long ObsoleteBytes
    {
        get
        {
            using var use = database.Use();
            // Each table reports the value of the whole database.
            return database.Property(database.FamilyOf(Table.Meta), "rocksdb.obsolete-sst-files-size");
        }
    }

    /// <summary>Keeps obsolete files until the active <see cref="RocksOptions.Hold"/> is released.</summary>
    public void HoldDeletions()
    {
        if (options.Hold is not { } hold)
            return;
        database.PauseDeletions(paused: true);
        hold.Defer(() => database.PauseDeletions(paused: false));
    }

    /// <summary>
    /// Makes all earlier writes durable, atomically across all tables. Blocks, but is safe to call concurrently with
    /// writes.
    /// </summary>
    public void Flush()
    {
        var started = Stopwatch.GetTimestamp();
        Run(directory, "the database cannot be flushed to disk", database.Flush);
        options.Flushed?.Invoke(Stopwatch.GetElapsedTime(started));
    }

    /// <summary>
    /// Flushes the state and creates a consistent hard-linked copy in a new directory on the same file system. Blocks,
    /// but is safe to call concurrently with writes.
    /// </summary>
    public void Checkpoint(string target)
    {
        using var scope = saveLock.EnterScope();
        Flush();
        Run(target, "a database checkpoint cannot be created", () => database.Checkpoint(target));
        // The saved index is optional. Without it, the copy is still complete but takes longer to open the first time.
        _ = LibC.Link(Path.Combine(directory, ChunkFile.FileName), Path.Combine(target, ChunkFile.FileName));
    }

    /// <summary>Runs an operation while keeping the database open, and translates its errors.</summary>
    void Run(string path, string description, Action operation)
    {
        using var use = database.Use();
        try
        {
            operation();
        }
        catch (RocksException e)
        {
            throw Failed(path, description, e);
        }
    }

    StorageException Failed(string path, string description, RocksException e)
    {
        var failure = Describe(path, description, e);
        if (failure.IsCorruption)
            Corruption.Report($"{description}: {e.Message.TrimEnd()}");
        return failure;
    }

    static StorageException Describe(string path, string description, RocksException e) =>
        new($"{path}: {description}: {e.Message.TrimEnd()}; {Advice(StorageFaults.Classify(e))}", e)
        {
            IsCorruption = StorageFaults.IsUnreadable(e),
        };

    static string Advice(ExitCode code) =>
        code switch
        {
            ExitCode.DiskFull => "free up disk space and restart the member",
            ExitCode.PermissionDenied => "change the owner of the files to the user that runs this member",
            ExitCode.DataLocked => "the data directory is in use by another process; stop that process first",
            ExitCode.DataIncompatible => "run the version that wrote the data",
            ExitCode.DataCorrupt => "the database is corrupt",
            _ => "check the disk and the kernel log, then restart the member",
        };

    /// <summary>
    /// Closes the engine and deletes its directory after the last active read completes. Used for a state that has been
    /// replaced.
    /// </summary>
    public void Discard()
    {
        database.Closed = () =>
        {
            // Files that cannot be deleted now are removed at the next startup.
            try
            {
                Directory.Delete(directory, recursive: true);
            }
            catch (IOException) { }
        };
        Dispose();
    }

    /// <summary>
    /// Closes the engine after the last active read completes. RocksDB then flushes its memtables, and any writes that
    /// it fails to flush are replayed from the Raft log.
    /// </summary>
    public void Dispose()
    {
        Corruption.Detach();
        database.Dispose();
        native.Dispose();
    }

    sealed class EngineSnapshot(RocksEngine engine) : IEngineSnapshot
    {
        readonly SnapshotHandle snapshot = new(engine.database);

        public byte[]? Get(Table table, ReadOnlySpan<byte> key)
        {
            using var use = snapshot.Use();
            return engine.Get(snapshot.ReadOptions, table, key);
        }

        public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
            engine.Scan(snapshot, table, from, to);

        public IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Stream(
            Table table,
            byte[] from,
            byte[] to
        ) => engine.Stream(snapshot, table, from, to);

        public IEnumerable<byte[]?> Values(Table table, IEnumerable<byte[]> keys) =>
            engine.Values(snapshot, table, keys);

        public void Dispose() => snapshot.Dispose();
    }
}
