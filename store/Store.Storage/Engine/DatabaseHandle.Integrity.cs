using System.Buffers.Binary;
using System.Runtime.InteropServices;
using static Store.Storage.Engine.RocksApi;

namespace Store.Storage.Engine;

sealed unsafe partial class DatabaseHandle
{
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
}
