using Store.State;
using static Store.Storage.RocksApi;

namespace Store.Storage;

/// <summary>
/// How RocksDB is set up, as native options that opening a database copies. Sized for members with a few hundred MiB:
/// the newest values live in the state machine, not here.
/// </summary>
sealed class RocksSettings : IDisposable
{
    internal const int ManifestBytesMax = 4 << 20;
    const int LogWarnings = 2;
    const int Uncompressed = 0;
    const int Lz4 = 4;

    /// <summary>Column families: the one that RocksDB insists on, which stays empty, then one for each
    /// <see cref="Table"/>. The names stand on disk.</summary>
    internal static readonly string[] Names = ["default", "revisions", "meta"];

    readonly nint cache;
    readonly DiskLayout layout;

    internal static string NameOf(Table table) => Names[(int)table + 1];

    internal RocksSettings(RocksOptions options, DiskLayout layout)
    {
        this.layout = layout;
        var memtableBytes = Math.Min(options.MemtableBytes, layout.MemtableBytes);
        cache = rocksdb_cache_create_lru((nuint)options.BlockCacheBytes);
        Database = rocksdb_options_create();
        rocksdb_options_set_create_if_missing(Database, 1);
        rocksdb_options_set_create_missing_column_families(Database, 1);
        rocksdb_options_set_paranoid_checks(Database, 1);
        rocksdb_options_set_max_open_files(Database, 512);
        rocksdb_options_set_stats_dump_period_sec(Database, 0);
        rocksdb_options_set_info_log_level(Database, LogWarnings);
        rocksdb_options_set_max_log_file_size(Database, 1 << 20);
        rocksdb_options_set_keep_log_file_num(Database, 2);
        rocksdb_options_set_bytes_per_sync(Database, 1 << 20);
        rocksdb_options_set_atomic_flush(Database, 1);
        rocksdb_options_set_max_background_jobs(Database, 2);
        rocksdb_options_set_max_manifest_file_size(Database, ManifestBytesMax);
        // The MANIFEST then has a checksum of each whole SST file, which snapshots and the scrubber verify.
        var checksums = rocksdb_file_checksum_gen_crc32c_factory_create();
        rocksdb_options_set_file_checksum_gen_factory(Database, checksums);
        rocksdb_file_checksum_gen_factory_destroy(checksums);
        rocksdb_options_set_manifest_preallocation_size(Database, 64 << 10);
        if (options.Reserve is { } reserve)
            ReserveListener.Listen(Database, reserve);
        Families =
        [
            Family(64 << 10, 4 << 10, Uncompressed),
            // Revisions are written in order of their keys: larger blocks compress better, and their index stays small.
            Family(memtableBytes, 8 << 10, Lz4),
            // Each batch rewrites a few rows here. With half of the memory this table is never the one that causes a
            // flush.
            Family(memtableBytes / 2, 4 << 10, Uncompressed),
        ];
    }

    internal nint Database { get; }

    /// <summary>In the order of <see cref="Names"/>.</summary>
    internal nint[] Families { get; }

    nint Family(long memtableBytes, int blockBytes, int compression)
    {
        var options = rocksdb_options_create();
        rocksdb_options_set_write_buffer_size(options, (nuint)memtableBytes);
        rocksdb_options_set_max_write_buffer_number(options, 2);
        rocksdb_options_set_compression(options, compression);
        rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 1);
        // A compaction writes its output before it deletes its input, so it must fit into the disk reserve.
        rocksdb_options_set_target_file_size_base(options, (ulong)layout.TableFileBytes);
        rocksdb_options_set_max_bytes_for_level_base(options, (ulong)layout.LevelBytes);
        rocksdb_options_set_max_compaction_bytes(options, (ulong)layout.LevelBytes);
        var table = rocksdb_block_based_options_create();
        rocksdb_block_based_options_set_block_size(table, (nuint)blockBytes);
        rocksdb_block_based_options_set_block_cache(table, cache);
        rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
        rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1);
        rocksdb_options_set_block_based_table_factory(options, table);
        rocksdb_block_based_options_destroy(table);
        return options;
    }

    public void Dispose()
    {
        foreach (var family in Families)
            rocksdb_options_destroy(family);
        rocksdb_options_destroy(Database);
        rocksdb_cache_destroy(cache);
    }
}
