using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using Store.State.Engine;
using Store.Storage.Files;
using static Store.Storage.Engine.RocksApi;

namespace Store.Storage.Engine;

/// <summary>
/// An open database. Iterators, snapshots and active reads keep a reference to it. If the engine is closed during a
/// read, the read either completes or throws <see cref="ObjectDisposedException"/> and never accesses freed memory.
/// </summary>
sealed unsafe class DatabaseHandle : NativeHandle
{
    readonly nint[] families;

    DatabaseHandle(nint database, nint[] families)
    {
        this.families = families;
        SetHandle(database);
    }

    /// <summary>
    /// The options for reading the latest state. They are freed together with the database, because a reader may still
    /// be using both after the engine is disposed.
    /// </summary>
    internal ReadOptionsHandle ReadOptions { get; } = new(snapshot: 0);

    /// <summary>A callback that is invoked after the database has been closed.</summary>
    internal Action? Closed { get; set; }

    /// <summary>The column families of the tables.</summary>
    ReadOnlySpan<nint> Families => families.AsSpan(1);

    /// <summary>Opens the database.</summary>
    /// <param name="readOnly">
    /// Whether to open only the data flushed so far, without taking a lock or writing any files.
    /// </param>
    internal static DatabaseHandle Open(
        string directory,
        RocksOptions options,
        bool readOnly,
        EngineCorruption corruption
    )
    {
        using var settings = new RocksSettings(options, DiskLayout.ForPath(directory));
        new RocksEventListener(options.Reserve, new(corruption)).AddTo(settings.Database);
        var names = RocksSettings.Names;
        var families = new nint[names.Length];
        nint error = 0;
        var database = readOnly
            ? rocksdb_open_for_read_only_column_families(
                settings.Database,
                directory,
                names.Length,
                names,
                settings.Families,
                families,
                0,
                ref error
            )
            : rocksdb_open_column_families(
                settings.Database,
                directory,
                names.Length,
                names,
                settings.Families,
                families,
                ref error
            );
        Check(error);
        return new(database, families);
    }

    /// <summary>Rewrites the files that contain deleted rows. Blocks, but allows concurrent reads and writes.</summary>
    internal void Compact()
    {
        foreach (var family in Families)
            rocksdb_compact_range_cf(handle, family, 0, 0, 0, 0);
    }

    internal bool IsBusy => Sum("rocksdb.num-running-flushes") + Sum("rocksdb.num-running-compactions") > 0;

    internal nint FamilyOf(Table table) => families[(int)table + 1];

    /// <summary>Returns the sum of a property, such as "rocksdb.live-sst-files-size", over all tables.</summary>
    internal long Sum(string property)
    {
        var sum = 0L;
        foreach (var family in Families)
            sum += Property(family, property);
        return sum;
    }

    internal long Property(nint family, string property)
    {
        var text = rocksdb_property_value_cf(handle, family, property);
        if (text == 0)
            return 0;
        var value = long.Parse(Marshal.PtrToStringUTF8(text)!, CultureInfo.InvariantCulture);
        rocksdb_free(text);
        return value;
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

    /// <summary>Creates a hard-linked copy of the database in a new directory.</summary>
    internal void Checkpoint(string directory)
    {
        nint error = 0;
        var checkpoint = rocksdb_checkpoint_object_create(handle, ref error);
        Check(error);
        rocksdb_checkpoint_create(checkpoint, directory, 0, ref error);
        rocksdb_checkpoint_object_destroy(checkpoint);
        Check(error);
    }

    /// <summary>Returns a copy of the value, or <c>null</c> if the key does not exist.</summary>
    internal byte[]? Get(ReadOptionsHandle readOptions, Table table, ReadOnlySpan<byte> key)
    {
        nint pinned;
        nint error = 0;
        fixed (byte* start = key)
            pinned = rocksdb_get_pinned_cf(
                handle,
                readOptions.Pointer,
                FamilyOf(table),
                start,
                (nuint)key.Length,
                ref error
            );
        Check(error);
        if (pinned == 0)
            return null;
        var value = rocksdb_pinnableslice_value(pinned, out var length);
        var copy = new ReadOnlySpan<byte>((void*)value, checked((int)length)).ToArray();
        rocksdb_pinnableslice_destroy(pinned);
        return copy;
    }

    /// <summary>Lists the files of the current database version without flushing.</summary>
    internal List<StateFile> Files()
    {
        var options = rocksdb_livefiles_storage_info_options_create();
        rocksdb_livefiles_storage_info_options_set_include_checksum_info(options, 1);
        rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(options, ulong.MaxValue);
        nint error = 0;
        var list = rocksdb_get_livefiles_storage_info(handle, options, ref error);
        rocksdb_livefiles_storage_info_options_destroy(options);
        Check(error);
        var files = new List<StateFile>();
        for (nuint i = 0; i < rocksdb_livefiles_storage_info_count(list); i++)
            files.Add(FileAt(list, i));
        rocksdb_livefiles_storage_info_destroy(list);
        return files;
    }

    static StateFile FileAt(nint list, nuint index)
    {
        var name = Marshal.PtrToStringUTF8(rocksdb_livefiles_storage_info_relative_filename(list, index))!;
        var function = Marshal.PtrToStringUTF8(rocksdb_livefiles_storage_info_file_checksum_func_name(list, index));
        // The checksum is four raw bytes, not a C string.
        var checksum = rocksdb_livefiles_storage_info_file_checksum(list, index);
        uint? crc = function == "FileChecksumCrc32c" ? BinaryPrimitives.ReadUInt32BigEndian(new(checksum, 4)) : null;
        return new(name, (long)rocksdb_livefiles_storage_info_size(list, index), crc);
    }

    /// <summary>
    /// Pauses or resumes automatic compactions. While they are paused, RocksDB does not stall writes for a compaction
    /// backlog.
    /// </summary>
    internal void PauseCompactions(bool paused)
    {
        foreach (var family in Families)
        {
            nint error = 0;
            rocksdb_set_options_cf(
                handle,
                family,
                1,
                ["disable_auto_compactions"],
                [paused ? "true" : "false"],
                ref error
            );
            Check(error);
        }
    }

    /// <summary>
    /// Pauses or resumes the deletion of obsolete files. RocksDB counts the pauses, and deletes the files in the call
    /// that ends the last one. Has no effect on a closed database.
    /// </summary>
    internal void PauseDeletions(bool paused)
    {
        try
        {
            using var use = Use();
            nint error = 0;
            if (paused)
                rocksdb_disable_file_deletions(handle, ref error);
            else
                rocksdb_enable_file_deletions(handle, ref error);
            Check(error);
        }
        catch (ObjectDisposedException)
        {
            // A snapshot has replaced the database.
        }
    }

    /// <summary>
    /// Sets the maximum MANIFEST size. Once the MANIFEST reaches this size, RocksDB starts a new file with the next
    /// change.
    /// </summary>
    internal void LimitManifest(long bytes)
    {
        nint error = 0;
        string[] names = ["max_manifest_file_size", "max_manifest_space_amp_pct"];
        rocksdb_set_db_options(handle, names.Length, names, [$"{bytes}", "0"], ref error);
        Check(error);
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
