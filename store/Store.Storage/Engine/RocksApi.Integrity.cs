using System.Runtime.InteropServices;

namespace Store.Storage.Engine;

/// <content>Declares the functions for file checksums, background errors and runtime options.</content>
static unsafe partial class RocksApi
{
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
