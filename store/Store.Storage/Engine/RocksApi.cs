using System.Runtime.InteropServices;

namespace Store.Storage.Engine;

/// <summary>
/// Declares the functions of the RocksDB C API (rocksdb/c.h) that the store uses. The RocksDB package supplies the
/// native library, but its bindings require Reflection.Emit, which Native AOT does not support. An <c>error</c>
/// parameter must be initialized to zero and receives a message on failure. See <see cref="Check"/>.
/// </summary>
static unsafe partial class RocksApi
{
    internal const string Library = "rocksdb";

    /// <summary>
    /// Throws a <see cref="RocksException"/> if the last call returned an error, and frees the native message.
    /// </summary>
    internal static void Check(nint error)
    {
        if (error == 0)
            return;
        var text = Marshal.PtrToStringUTF8(error)!;
        rocksdb_free(error);
        throw new RocksException(text);
    }

    [LibraryImport(Library)]
    internal static partial void rocksdb_free(nint text);

    // Options

    [LibraryImport(Library)]
    internal static partial nint rocksdb_options_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_options_destroy(nint options);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void rocksdb_get_options_from_string(nint basis, string text, nint result, ref nint error);

    [LibraryImport(Library)]
    internal static partial void rocksdb_options_set_block_based_table_factory(nint options, nint tableOptions);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_block_based_options_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_block_based_options_destroy(nint tableOptions);

    [LibraryImport(Library)]
    internal static partial void rocksdb_block_based_options_set_block_size(nint tableOptions, nuint bytes);

    [LibraryImport(Library)]
    internal static partial void rocksdb_block_based_options_set_block_size_deviation(nint tableOptions, int percent);

    [LibraryImport(Library)]
    internal static partial void rocksdb_block_based_options_set_block_cache(nint tableOptions, nint cache);

    [LibraryImport(Library)]
    internal static partial void rocksdb_block_based_options_set_cache_index_and_filter_blocks(
        nint tableOptions,
        byte value
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(
        nint tableOptions,
        byte value
    );

    [LibraryImport(Library)]
    internal static partial nint rocksdb_lru_cache_options_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_lru_cache_options_set_capacity(nint options, nuint bytes);

    [LibraryImport(Library)]
    internal static partial void rocksdb_lru_cache_options_set_num_shard_bits(nint options, int bits);

    [LibraryImport(Library)]
    internal static partial void rocksdb_lru_cache_options_destroy(nint options);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_cache_create_lru_opts(nint options);

    [LibraryImport(Library)]
    internal static partial void rocksdb_cache_destroy(nint cache);

    // Database

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint rocksdb_open_column_families(
        nint options,
        string directory,
        int count,
        string[] names,
        nint[] familyOptions,
        [In, Out] nint[] families,
        ref nint error
    );

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint rocksdb_open_for_read_only_column_families(
        nint options,
        string directory,
        int count,
        string[] names,
        nint[] familyOptions,
        [In, Out] nint[] families,
        byte failsWithLog,
        ref nint error
    );

    /// <summary>Compacts a key range.</summary>
    /// <param name="start">
    /// The first key. Pass null pointers for both bounds to compact the whole column family.
    /// </param>
    [LibraryImport(Library)]
    internal static partial void rocksdb_compact_range_cf(
        nint database,
        nint family,
        nint start,
        nuint startBytes,
        nint end,
        nuint endBytes
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_column_family_handle_destroy(nint family);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void rocksdb_repair_db(nint options, string directory, ref nint error);

    [LibraryImport(Library)]
    internal static partial void rocksdb_close(nint database);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint rocksdb_property_value_cf(nint database, nint family, string property);

    [LibraryImport(Library)]
    internal static partial void rocksdb_flush_cfs(
        nint database,
        nint options,
        nint* families,
        int count,
        ref nint error
    );

    [LibraryImport(Library)]
    internal static partial nint rocksdb_flushoptions_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_flushoptions_destroy(nint options);

    [LibraryImport(Library)]
    internal static partial void rocksdb_flushoptions_set_wait(nint options, byte value);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_checkpoint_object_create(nint database, ref nint error);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void rocksdb_checkpoint_create(
        nint checkpoint,
        string directory,
        ulong logSizeForFlush,
        ref nint error
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_checkpoint_object_destroy(nint checkpoint);

    [LibraryImport(Library)]
    internal static partial void rocksdb_disable_file_deletions(nint database, ref nint error);

    [LibraryImport(Library)]
    internal static partial void rocksdb_enable_file_deletions(nint database, ref nint error);

    // Writing

    [LibraryImport(Library)]
    internal static partial nint rocksdb_writeoptions_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_writeoptions_destroy(nint options);

    [LibraryImport(Library)]
    internal static partial void rocksdb_writeoptions_disable_WAL(nint options, int value);

    [LibraryImport(Library)]
    internal static partial void rocksdb_writeoptions_set_no_slowdown(nint options, byte value);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_writebatch_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_writebatch_destroy(nint batch);

    [LibraryImport(Library)]
    internal static partial void rocksdb_writebatch_clear(nint batch);

    [LibraryImport(Library)]
    internal static partial void rocksdb_writebatch_put_cf(
        nint batch,
        nint family,
        byte* key,
        nuint keyLength,
        byte* value,
        nuint valueLength
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_writebatch_delete_cf(nint batch, nint family, byte* key, nuint keyLength);

    [LibraryImport(Library)]
    internal static partial void rocksdb_writebatch_delete_range_cf(
        nint batch,
        nint family,
        byte* from,
        nuint fromLength,
        byte* to,
        nuint toLength
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_write(nint database, nint options, nint batch, ref nint error);

    // Reading

    [LibraryImport(Library)]
    internal static partial nint rocksdb_readoptions_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_readoptions_destroy(nint options);

    [LibraryImport(Library)]
    internal static partial void rocksdb_readoptions_set_verify_checksums(nint options, byte value);

    [LibraryImport(Library)]
    internal static partial void rocksdb_readoptions_set_fill_cache(nint options, byte value);

    [LibraryImport(Library)]
    internal static partial void rocksdb_readoptions_set_readahead_size(nint options, nuint bytes);

    [LibraryImport(Library)]
    internal static partial void rocksdb_readoptions_set_snapshot(nint options, nint snapshot);

    [LibraryImport(Library)]
    internal static partial void rocksdb_readoptions_set_iterate_upper_bound(nint options, byte* key, nuint keyLength);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_create_snapshot(nint database);

    [LibraryImport(Library)]
    internal static partial void rocksdb_release_snapshot(nint database, nint snapshot);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_get_pinned_cf(
        nint database,
        nint options,
        nint family,
        byte* key,
        nuint keyLength,
        ref nint error
    );

    [LibraryImport(Library)]
    internal static partial byte* rocksdb_pinnableslice_value(nint slice, out nuint length);

    [LibraryImport(Library)]
    internal static partial void rocksdb_pinnableslice_destroy(nint slice);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_create_iterator_cf(nint database, nint options, nint family);

    [LibraryImport(Library)]
    internal static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Library)]
    internal static partial void rocksdb_iter_seek(nint iterator, byte* key, nuint keyLength);

    [LibraryImport(Library)]
    internal static partial void rocksdb_iter_next(nint iterator);

    [LibraryImport(Library)]
    internal static partial byte rocksdb_iter_valid(nint iterator);

    [LibraryImport(Library)]
    internal static partial byte* rocksdb_iter_key(nint iterator, out nuint length);

    [LibraryImport(Library)]
    internal static partial byte* rocksdb_iter_value(nint iterator, out nuint length);

    [LibraryImport(Library)]
    internal static partial void rocksdb_iter_get_error(nint iterator, ref nint error);

    // File checksums

    [LibraryImport(Library)]
    internal static partial nint rocksdb_file_checksum_gen_crc32c_factory_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_file_checksum_gen_factory_destroy(nint factory);

    [LibraryImport(Library)]
    internal static partial void rocksdb_options_set_file_checksum_gen_factory(nint options, nint factory);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_livefiles_storage_info_options_create();

    [LibraryImport(Library)]
    internal static partial void rocksdb_livefiles_storage_info_options_destroy(nint options);

    [LibraryImport(Library)]
    internal static partial void rocksdb_livefiles_storage_info_options_set_include_checksum_info(
        nint options,
        byte value
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(
        nint options,
        ulong bytes
    );

    [LibraryImport(Library)]
    internal static partial nint rocksdb_get_livefiles_storage_info(nint database, nint options, ref nint error);

    [LibraryImport(Library)]
    internal static partial void rocksdb_livefiles_storage_info_destroy(nint files);

    [LibraryImport(Library)]
    internal static partial nuint rocksdb_livefiles_storage_info_count(nint files);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_livefiles_storage_info_relative_filename(nint files, nuint index);

    [LibraryImport(Library)]
    internal static partial ulong rocksdb_livefiles_storage_info_size(nint files, nuint index);

    [LibraryImport(Library)]
    internal static partial byte* rocksdb_livefiles_storage_info_file_checksum(nint files, nuint index);

    [LibraryImport(Library)]
    internal static partial nint rocksdb_livefiles_storage_info_file_checksum_func_name(nint files, nuint index);

    // Background errors

    [LibraryImport(Library)]
    internal static partial nint rocksdb_eventlistener_create(
        nint state,
        delegate* unmanaged<nint, void> destructor,
        delegate* unmanaged<nint, void> flushBegin,
        delegate* unmanaged<nint, void> flushCompleted,
        delegate* unmanaged<nint, void> compactionBegin,
        delegate* unmanaged<nint, void> compactionCompleted,
        delegate* unmanaged<nint, void> subcompactionBegin,
        delegate* unmanaged<nint, void> subcompactionCompleted,
        delegate* unmanaged<nint, void> fileIngested,
        delegate* unmanaged<nint, uint, nint, void> backgroundError,
        delegate* unmanaged<nint, void> stallChanged,
        delegate* unmanaged<nint, void> memtableSealed
    );

    [LibraryImport(Library)]
    internal static partial void rocksdb_options_add_eventlistener(nint options, nint listener);

    [LibraryImport(Library)]
    internal static partial void rocksdb_status_ptr_get_error(nint status, ref nint error);

    [LibraryImport(Library)]
    internal static partial void rocksdb_reset_status(nint status);

    // Runtime options

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void rocksdb_set_options_cf(
        nint database,
        nint family,
        int count,
        string[] names,
        string[] values,
        ref nint error
    );

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void rocksdb_set_db_options(
        nint database,
        int count,
        string[] names,
        string[] values,
        ref nint error
    );
}
