using System.Globalization;
using System.Runtime.InteropServices;
using Store.State;
using static Store.Storage.RocksApi;

namespace Store.Storage;

/// <summary>A native object that others may hold on to: it is freed when its owner and everybody who uses it have let
/// go, or by the finalizer.</summary>
abstract class NativeHandle() : SafeHandle(0, ownsHandle: true)
{
    public sealed override bool IsInvalid => handle == 0;

    /// <summary>Keeps the object alive until the lease is disposed of. Throws <see cref="ObjectDisposedException"/>
    /// once the owner has closed it.</summary>
    internal Lease Use()
    {
        Hold();
        return new(this);
    }

    /// <summary>Like <see cref="Use"/>, to be ended by <see cref="SafeHandle.DangerousRelease"/>: for handles that live
    /// on another one.</summary>
    internal void Hold()
    {
        var taken = false;
        DangerousAddRef(ref taken);
    }

    internal nint Pointer => handle;

    internal readonly ref struct Lease(NativeHandle owner)
    {
        public void Dispose() => owner.DangerousRelease();
    }
}

/// <summary>
/// The open database. Iterators, snapshots and running reads hold it, so that closing the engine under a reader ends
/// with the reader's <see cref="ObjectDisposedException"/> or after its last row, never in freed memory.
/// </summary>
sealed unsafe partial class DatabaseHandle : NativeHandle
{
    readonly nint[] families;

    DatabaseHandle(nint database, nint[] families)
    {
        this.families = families;
        SetHandle(database);
    }

    /// <summary>For reads of the newest state. They are freed with the database, which a reader may hold after the
    /// engine was disposed of.</summary>
    internal ReadOptionsHandle ReadOptions { get; } = new(snapshot: 0);

    /// <summary>Called after the database was closed.</summary>
    internal Action? Closed { get; set; }

    /// <summary>The column families of the tables.</summary>
    ReadOnlySpan<nint> Families => families.AsSpan(1);

    /// <param name="readOnly">What was durable at that moment. Takes no lock and writes nothing.</param>
    internal static DatabaseHandle Open(string folder, RocksOptions options, bool readOnly, EngineCorruption corruption)
    {
        using var settings = new RocksSettings(options, DiskLayout.Of(folder));
        new RocksEventListener(options.Reserve, new(corruption)).AddTo(settings.Database);
        var names = RocksSettings.Names;
        var families = new nint[names.Length];
        nint error = 0;
        var database = readOnly
            ? rocksdb_open_for_read_only_column_families(
                settings.Database,
                folder,
                names.Length,
                names,
                settings.Families,
                families,
                0,
                ref error
            )
            : rocksdb_open_column_families(
                settings.Database,
                folder,
                names.Length,
                names,
                settings.Families,
                families,
                ref error
            );
        Check(error);
        return new(database, families);
    }

    /// <summary>Rewrites what holds deleted rows. Blocks; others read and write meanwhile.</summary>
    internal void Compact()
    {
        foreach (var family in Families)
            rocksdb_compact_range_cf(handle, family, 0, 0, 0, 0);
    }

    internal bool IsBusy => Sum("rocksdb.num-running-flushes") + Sum("rocksdb.num-running-compactions") > 0;

    internal nint FamilyOf(Table table) => families[(int)table + 1];

    /// <summary>The sum of a property over all tables, such as "rocksdb.live-sst-files-size".</summary>
    internal long Sum(string property)
    {
        var sum = 0L;
        foreach (var family in Families)
        {
            var text = rocksdb_property_value_cf(handle, family, property);
            if (text == 0)
                continue;
            sum += long.Parse(Marshal.PtrToStringUTF8(text)!, CultureInfo.InvariantCulture);
            rocksdb_free(text);
        }
        return sum;
    }

    internal void Flush()
    {
        var wait = rocksdb_flushoptions_create();
        rocksdb_flushoptions_set_wait(wait, 1);
        nint error = 0;
        fixed (nint* all = Families)
            rocksdb_flush_cfs(handle, wait, all, Families.Length, ref error);
        rocksdb_flushoptions_destroy(wait);
        Check(error);
    }

    /// <summary>Copies the database into a new folder by hard links.</summary>
    internal void Checkpoint(string folder)
    {
        nint error = 0;
        var checkpoint = rocksdb_checkpoint_object_create(handle, ref error);
        Check(error);
        rocksdb_checkpoint_create(checkpoint, folder, 0, ref error);
        rocksdb_checkpoint_object_destroy(checkpoint);
        Check(error);
    }

    /// <summary>The value, copied once; null when there is none.</summary>
    internal byte[]? Get(ReadOptionsHandle how, Table table, ReadOnlySpan<byte> key)
    {
        nint pinned;
        nint error = 0;
        fixed (byte* start = key)
            pinned = rocksdb_get_pinned_cf(handle, how.Pointer, FamilyOf(table), start, (nuint)key.Length, ref error);
        Check(error);
        if (pinned == 0)
            return null;
        var value = rocksdb_pinnableslice_value(pinned, out var length);
        var copy = new ReadOnlySpan<byte>((void*)value, checked((int)length)).ToArray();
        rocksdb_pinnableslice_destroy(pinned);
        return copy;
    }

    protected override bool ReleaseHandle()
    {
        foreach (var family in families)
            rocksdb_column_family_handle_destroy(family);
        rocksdb_close(handle);
        ReadOptions.Dispose();
        Closed?.Invoke();
        return true;
    }
}

/// <summary>Read options: checksums verified, at a snapshot or (zero) at the newest state.</summary>
sealed class ReadOptionsHandle : NativeHandle
{
    internal ReadOptionsHandle(nint snapshot)
    {
        SetHandle(rocksdb_readoptions_create());
        rocksdb_readoptions_set_verify_checksums(handle, 1);
        if (snapshot == 0)
            return;
        rocksdb_readoptions_set_snapshot(handle, snapshot);
        // Whoever reads all of a snapshot reads it once: it would push out of the cache what requests need.
        rocksdb_readoptions_set_fill_cache(handle, 0);
    }

    protected override bool ReleaseHandle()
    {
        rocksdb_readoptions_destroy(handle);
        return true;
    }
}

/// <summary>Writes on their way into the database, without its log.</summary>
sealed unsafe class BatchHandle : NativeHandle
{
    const long KeptBytesMax = 4 << 20;

    readonly DatabaseHandle database;
    readonly nint options = rocksdb_writeoptions_create();

    internal BatchHandle(DatabaseHandle database)
    {
        this.database = database;
        rocksdb_writeoptions_disable_WAL(options, 1);
        SetHandle(rocksdb_writebatch_create());
    }

    internal void Add(EngineBatch.Operation operation)
    {
        var family = database.FamilyOf(operation.Table);
        fixed (
            byte* key = operation.Key,
                value = operation.Value is { } bytes ? bytes.Span : operation.RangeEnd
        )
        {
            var keyLength = (nuint)operation.Key.Length;
            if (operation.RangeEnd is { } end)
                rocksdb_writebatch_delete_range_cf(handle, family, key, keyLength, value, (nuint)end.Length);
            else if (operation.Value is { } put)
                rocksdb_writebatch_put_cf(handle, family, key, keyLength, value, (nuint)put.Length);
            else
                rocksdb_writebatch_delete_cf(handle, family, key, keyLength);
        }
    }

    internal void Write()
    {
        nint error = 0;
        rocksdb_write(database.Pointer, options, handle, ref error);
        Check(error);
    }

    /// <summary>Empties it; the memory of a large one is given back.</summary>
    internal void Clear(long usedBytes)
    {
        rocksdb_writebatch_clear(handle);
        if (usedBytes <= KeptBytesMax)
            return;
        rocksdb_writebatch_destroy(handle);
        SetHandle(rocksdb_writebatch_create());
    }

    protected override bool ReleaseHandle()
    {
        rocksdb_writebatch_destroy(handle);
        rocksdb_writeoptions_destroy(options);
        return true;
    }
}

sealed class SnapshotHandle : NativeHandle
{
    readonly DatabaseHandle database;

    internal SnapshotHandle(DatabaseHandle database)
    {
        database.Hold();
        this.database = database;
        SetHandle(rocksdb_create_snapshot(database.Pointer));
        ReadOptions = new(handle);
    }

    internal ReadOptionsHandle ReadOptions { get; }

    protected override bool ReleaseHandle()
    {
        ReadOptions.Dispose();
        rocksdb_release_snapshot(database.Pointer, handle);
        database.DangerousRelease();
        return true;
    }
}

/// <summary>An iterator with everything native that must live as long as it: its options, and the upper bound they
/// point to.</summary>
sealed unsafe class IteratorHandle : NativeHandle
{
    readonly DatabaseHandle database;
    readonly SnapshotHandle? snapshot;
    readonly ReadOptionsHandle options;
    readonly byte* upperBound;

    internal IteratorHandle(DatabaseHandle database, SnapshotHandle? snapshot, Table table, ReadOnlyMemory<byte>? to)
    {
        snapshot?.Hold();
        this.snapshot = snapshot;
        database.Hold();
        this.database = database;
        options = new(snapshot?.Pointer ?? 0);
        if (to is { } bound)
        {
            upperBound = (byte*)NativeMemory.Alloc((nuint)Math.Max(1, bound.Length));
            bound.Span.CopyTo(new(upperBound, bound.Length));
            rocksdb_readoptions_set_iterate_upper_bound(options.Pointer, upperBound, (nuint)bound.Length);
        }
        SetHandle(rocksdb_create_iterator_cf(database.Pointer, options.Pointer, database.FamilyOf(table)));
    }

    internal void Seek(ReadOnlySpan<byte> key)
    {
        fixed (byte* start = key)
            rocksdb_iter_seek(handle, start, (nuint)key.Length);
    }

    internal void Next() => rocksdb_iter_next(handle);

    /// <summary>False at the end. Throws when the iterator stopped because of an error: a block that fails its checksum
    /// must not look like the end.</summary>
    internal bool HasRow()
    {
        if (rocksdb_iter_valid(handle) != 0)
            return true;
        nint error = 0;
        rocksdb_iter_get_error(handle, ref error);
        Check(error);
        return false;
    }

    /// <summary>Of the row that it stands on.</summary>
    internal int CompareKey(ReadOnlySpan<byte> other)
    {
        var key = rocksdb_iter_key(handle, out var length);
        return new ReadOnlySpan<byte>(key, checked((int)length)).SequenceCompareTo(other);
    }

    internal byte[] Value()
    {
        var value = rocksdb_iter_value(handle, out var length);
        return new ReadOnlySpan<byte>(value, checked((int)length)).ToArray();
    }

    internal EngineRow Row()
    {
        var key = rocksdb_iter_key(handle, out var keyLength);
        return new(new ReadOnlySpan<byte>(key, checked((int)keyLength)).ToArray(), Value());
    }

    protected override bool ReleaseHandle()
    {
        rocksdb_iter_destroy(handle);
        options.Dispose();
        NativeMemory.Free(upperBound);
        database.DangerousRelease();
        snapshot?.DangerousRelease();
        return true;
    }
}
