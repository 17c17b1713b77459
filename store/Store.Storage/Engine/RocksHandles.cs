using System.Buffers;
using System.Runtime.InteropServices;
using Store.State.Engine;
using static Store.Storage.Engine.RocksApi;

namespace Store.Storage.Engine;

/// <summary>
/// A reference-counted native object. It is freed when its owner and all users have released it, or by the finalizer.
/// </summary>
abstract class NativeHandle() : SafeHandle(0, ownsHandle: true)
{
    public sealed override bool IsInvalid => handle == 0;

    /// <summary>Keeps the object alive until the returned lease is disposed.</summary>
    /// <exception cref="ObjectDisposedException">The owner has already closed the object.</exception>
    internal Lease Use()
    {
        AddRef();
        return new(this);
    }

    /// <summary>
    /// Adds a reference that must be released with <see cref="SafeHandle.DangerousRelease"/>. Used by handles that
    /// depend on this one.
    /// </summary>
    internal void AddRef()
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
/// Read options that verify checksums and read from a snapshot, or from the latest state if the snapshot is zero.
/// </summary>
sealed class ReadOptionsHandle : NativeHandle
{
    internal ReadOptionsHandle(nint snapshot)
    {
        SetHandle(rocksdb_readoptions_create());
        rocksdb_readoptions_set_verify_checksums(handle, 1);
        if (snapshot == 0)
            return;
        rocksdb_readoptions_set_snapshot(handle, snapshot);
        // Snapshot scans read each block once, so caching those blocks would only evict blocks that requests need.
        rocksdb_readoptions_set_fill_cache(handle, 0);
    }

    protected override bool ReleaseHandle()
    {
        rocksdb_readoptions_destroy(handle);
        return true;
    }
}

/// <summary>A native write batch, which is written with RocksDB's WAL disabled.</summary>
sealed unsafe class BatchHandle : NativeHandle
{
    const long MaxRetainedBytes = 4 << 20;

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

    internal void Put(Table table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var family = database.FamilyOf(table);
        fixed (
            byte* keyStart = key,
                valueStart = value
        )
            rocksdb_writebatch_put_cf(handle, family, keyStart, (nuint)key.Length, valueStart, (nuint)value.Length);
    }

    internal void Write()
    {
        nint error = 0;
        rocksdb_write(database.Pointer, options, handle, ref error);
        Check(error);
    }

    /// <summary>
    /// Waits out a write stall only until a flush or compaction fails. <see cref="Write"/> would wait for disk space.
    /// </summary>
    internal void WriteUnlessBroken()
    {
        rocksdb_writeoptions_set_no_slowdown(options, 1);
        while (true)
        {
            try
            {
                Write();
                return;
            }
            catch (RocksException e) when (e.Message.Contains("Write stall", StringComparison.Ordinal))
            {
                if (database.Sum("rocksdb.background-errors") > 0)
                    throw new RocksException("IO error: a flush or compaction has failed, and the disk may be full");
                Thread.Sleep(1);
            }
        }
    }

    /// <summary>Clears the batch and releases its memory if it was large.</summary>
    internal void Clear(long usedBytes)
    {
        rocksdb_writebatch_clear(handle);
        if (usedBytes <= MaxRetainedBytes)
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
        database.AddRef();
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

/// <summary>
/// A RocksDB iterator, together with the native read options and upper bound that must stay allocated while the
/// iterator exists.
/// </summary>
sealed unsafe class IteratorHandle : NativeHandle
{
    readonly DatabaseHandle database;
    readonly SnapshotHandle? snapshot;
    readonly ReadOptionsHandle options;
    readonly byte* upperBound;

    /// <param name="readAheadBytes">The size of each read from a file, or zero to read block by block.</param>
    internal IteratorHandle(
        DatabaseHandle database,
        SnapshotHandle? snapshot,
        Table table,
        ReadOnlyMemory<byte>? to,
        int readAheadBytes = 0
    )
    {
        snapshot?.AddRef();
        this.snapshot = snapshot;
        database.AddRef();
        this.database = database;
        options = new(snapshot?.Pointer ?? 0);
        rocksdb_readoptions_set_readahead_size(options.Pointer, (nuint)readAheadBytes);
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

    /// <summary>
    /// Returns <c>false</c> at the end of the range. Throws if the iterator stopped because of an error, so that a
    /// checksum failure is not mistaken for the end.
    /// </summary>
    internal bool HasRow()
    {
        if (rocksdb_iter_valid(handle) != 0)
            return true;
        nint error = 0;
        rocksdb_iter_get_error(handle, ref error);
        Check(error);
        return false;
    }

    /// <summary>Compares the key of the current row with another key.</summary>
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

    /// <summary>Copies the current row into a buffer, whose earlier content is discarded.</summary>
    internal (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value) CopyTo(ArrayBufferWriter<byte> buffer)
    {
        var key = rocksdb_iter_key(handle, out var keyLength);
        var value = rocksdb_iter_value(handle, out var valueLength);
        buffer.ResetWrittenCount();
        buffer.Write(new ReadOnlySpan<byte>(key, checked((int)keyLength)));
        buffer.Write(new ReadOnlySpan<byte>(value, checked((int)valueLength)));
        return (buffer.WrittenMemory[..(int)keyLength], buffer.WrittenMemory[(int)keyLength..]);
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
