using System.Diagnostics;
using Store.Protocol;
using Store.State;

namespace Store.Storage;

public sealed record RocksOptions
{
    public long MemtableBytes { get; init; } = 32 << 20;
    public long BlockCacheBytes { get; init; } = 32 << 20;

    /// <summary>Released as needed before flushes and compactions.</summary>
    public DiskReserve? Reserve { get; init; }

    /// <summary>Told how long each <see cref="RocksEngine.Write"/> took, on the caller's thread.</summary>
    public Action<TimeSpan>? Committed { get; init; }

    /// <summary>Told how long each <see cref="RocksEngine.Flush"/> took, on the caller's thread.</summary>
    public Action<TimeSpan>? Flushed { get; init; }

    /// <summary>Receives the first finding of corruption, on the thread that made it.</summary>
    public Action<string>? Corrupted { get; init; }
}

/// <summary>
/// The state in RocksDB: its own log is off, all tables flush together. A crash therefore loses a suffix of
/// the writes and never part of one, and the Raft log brings the suffix back. Every method but <see cref="Write"/> may
/// be called beside any other.
/// </summary>
public sealed class RocksEngine : IKeyValueEngine, IDisposable
{
    readonly string folder;
    readonly RocksOptions options;
    readonly DatabaseHandle database;
    readonly BatchHandle native;

    /// <summary>A checkpoint must not get pieces that were saved after it: they would be ahead of its rows.</summary>
    readonly Lock saving = new();

    RocksEngine(string folder, RocksOptions options, DatabaseHandle database, EngineCorruption corruption)
    {
        Corruption = corruption;
        this.folder = folder;
        this.options = options;
        this.database = database;
        native = new(database);
    }

    /// <summary>Opens or creates the state in the folder. Throws <see cref="StorageException"/> when it is damaged,
    /// locked or of a newer version.</summary>
    public static RocksEngine Open(string folder, RocksOptions options)
    {
        Disk.CreateFolder(folder);
        return Open(folder, options, readOnly: false);
    }

    /// <summary>What the folder holds durably, beside a process that may be writing to it.</summary>
    public static RocksEngine OpenReadOnly(string folder, RocksOptions options) =>
        Open(folder, options, readOnly: true);

    static RocksEngine Open(string folder, RocksOptions options, bool readOnly)
    {
        try
        {
            var corruption = new EngineCorruption(folder, options.Corrupted);
            var database = DatabaseHandle.Open(folder, options, readOnly, corruption);
            if (!readOnly)
                corruption.Attach(database);
            return new(folder, options, database, corruption);
        }
        catch (RocksException e)
        {
            throw Describe(folder, "the state cannot be opened", e);
        }
        catch (DllNotFoundException e)
        {
            throw new StorageException(
                "librocksdb.so cannot be loaded; it must lie beside the program, as in the folder that `make"
                    + " build` fills",
                e
            );
        }
    }

    public bool IsCorrupt => Corruption.IsCorrupt;

    internal EngineCorruption Corruption { get; }

    internal string DirectoryPath => folder;

    /// <summary>The files that hold the state now. A compaction may delete them at any time.</summary>
    internal List<StateFile> Files()
    {
        List<StateFile> files = [];
        Run(folder, "the files of the state cannot be listed", () => files = database.Files());
        return files;
    }

    /// <summary>Writes a new MANIFEST and CURRENT from memory. Blocks; safe beside writers.</summary>
    internal void RewriteManifest() => Run(folder, "the MANIFEST cannot be rewritten", () =>
        {
            // RocksDB starts a new MANIFEST only to record a change. Flushing the deletion of an unused key is one.
            database.LimitManifest(1);
            var change = new EngineBatch();
            change.Delete(Table.Meta, [byte.MaxValue]);
            using var batch = new BatchHandle(database);
            batch.Add(change.Operations[0]);
            batch.Write();
            database.Flush();
            database.LimitManifest(RocksSettings.ManifestBytesMax);
        });

    /// <summary>Gives back to the disk what deleted rows still take. Blocks; safe beside readers and writers.</summary>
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
            throw Failed(folder, "the state cannot be written", e);
        }
        native.Clear(batch.SizeBytes);
        options.Committed?.Invoke(Stopwatch.GetElapsedTime(started));
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        using var use = database.Use();
        return Get(database.ReadOptions, table, key);
    }

    byte[]? Get(ReadOptionsHandle how, Table table, ReadOnlySpan<byte> key)
    {
        try
        {
            return database.Get(how, table, key);
        }
        catch (RocksException e)
        {
            throw Failed(folder, $"table {RocksSettings.NameOf(table)} cannot be read", e);
        }
    }

    /// <summary>As of the moment at which the enumeration begins.</summary>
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

    IEnumerable<byte[]?> Values(SnapshotHandle snapshot, Table table, IEnumerable<byte[]> keys)
    {
        // To look for a row costs as much as so many steps.
        const int stepsMax = 32;
        using var iterator = new IteratorHandle(database, snapshot, table, null);
        var steps = stepsMax;
        foreach (var key in keys)
        {
            while (steps < stepsMax && HasRow(iterator, table) && iterator.CompareKey(key) < 0)
            {
                iterator.Next();
                steps++;
            }
            if (steps == stepsMax)
                iterator.Seek(key);
            var isThere = HasRow(iterator, table);
            yield return isThere && iterator.CompareKey(key) == 0 ? iterator.Value() : null;
            // Behind the last row there is nothing to step to.
            steps = isThere ? 0 : stepsMax;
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
            throw Failed(folder, $"table {RocksSettings.NameOf(table)} cannot be read", e);
        }
    }

    public IEngineSnapshot Snapshot() => new Frozen(this);

    public void Save(IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        using var use = database.Use();
        lock (saving)
            ChunkFile.Write(folder, pieces);
    }

    public IEnumerable<byte[]> Saved() => ChunkFile.Read(folder);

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

    /// <summary>Makes everything written before the call durable, all tables as of one moment. Blocks; safe beside
    /// writers.</summary>
    public void Flush()
    {
        var started = Stopwatch.GetTimestamp();
        Run(folder, "the state cannot be made durable", database.Flush);
        options.Flushed?.Invoke(Stopwatch.GetElapsedTime(started));
    }

    /// <summary>A consistent copy by hard links in a new folder of the same file system, flushed first. Blocks; safe
    /// beside writers.</summary>
    public void Checkpoint(string target)
    {
        using var unchanged = saving.EnterScope();
        Flush();
        Run(target, "a copy of the state cannot be made", () => database.Checkpoint(target));
        // Without it the copy is whole, too: its first start only takes longer.
        _ = LibC.Link(Path.Combine(folder, ChunkFile.FileName), Path.Combine(target, ChunkFile.FileName));
    }

    /// <summary>Keeps the database open during the operation, and translates its errors.</summary>
    void Run(string path, string what, Action operation)
    {
        using var use = database.Use();
        try
        {
            operation();
        }
        catch (RocksException e)
        {
            throw Failed(path, what, e);
        }
    }

    StorageException Failed(string path, string what, RocksException e)
    {
        var failure = Describe(path, what, e);
        if (failure.IsCorruption)
            Corruption.Report($"{what}: {e.Message.TrimEnd()}");
        return failure;
    }

    static StorageException Describe(string path, string what, RocksException e) =>
        new($"{path}: {what}: {e.Message.TrimEnd()}; {Advice(StorageFaults.Classify(e))}", e)
        {
            IsCorruption = StorageFaults.IsUnreadable(e),
        };

    static string Advice(ExitCode code) =>
        code switch
        {
            ExitCode.DiskFull => "free space on the disk and start the member again",
            ExitCode.PermissionDenied => "give the files to the user that runs this member",
            ExitCode.DataLocked => "another process uses this data directory; stop it first",
            ExitCode.DataIncompatible => "start the version of the program that wrote it",
            ExitCode.DataCorrupt => "the state is corrupt",
            _ => "check the disk and the kernel log, then start the member again",
        };

    /// <summary>Closes, and deletes the folder, once the last running read has ended: for a state that was
    /// replaced.</summary>
    public void Discard()
    {
        database.Closed = () =>
        {
            // What cannot be deleted now is removed on the next start.
            try
            {
                Directory.Delete(folder, recursive: true);
            }
            catch (IOException) { }
        };
        Dispose();
    }

    /// <summary>Closes once the last running read has ended. RocksDB flushes what is in memory then; what it cannot,
    /// the log brings back.</summary>
    public void Dispose()
    {
        Corruption.Detach();
        database.Dispose();
        native.Dispose();
    }

    sealed class Frozen(RocksEngine engine) : IEngineSnapshot
    {
        readonly SnapshotHandle snapshot = new(engine.database);

        public byte[]? Get(Table table, ReadOnlySpan<byte> key)
        {
            using var use = snapshot.Use();
            return engine.Get(snapshot.ReadOptions, table, key);
        }

        public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
            engine.Scan(snapshot, table, from, to);

        public IEnumerable<byte[]?> Values(Table table, IEnumerable<byte[]> keys) =>
            engine.Values(snapshot, table, keys);

        public void Dispose() => snapshot.Dispose();
    }
}
