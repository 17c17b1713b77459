using Store.State.Engine;
using Store.Storage.Files;
using static Store.Storage.Engine.RocksApi;

namespace Store.Storage.Engine;

/// <summary>
/// The native RocksDB options, which are copied when a database is opened. They are sized for members with a few
/// hundred MiB of memory, because the state machine caches the latest values itself.
/// </summary>
sealed class RocksSettings : IDisposable
{
    internal const int MaxManifestBytes = 4 << 20;
    const string Uncompressed = "kNoCompression";
    const string Lz4 = "kLZ4Compression";

    /// <summary>
    /// The percentage of a block that may stay empty if the next row does not fit. By default, a large row joins the
    /// small ones before it, and reading one of those then takes a hundred times longer than its cost suggests.
    /// </summary>
    const int BlockSizeDeviation = 99;

    /// <summary>
    /// A block that exceeds its shard is not cached, although many lookups may have to pass through it.
    /// </summary>
    const long MinCacheShardBytes = 8 << 20;

    /// <summary>
    /// The column family names: RocksDB's mandatory default family, which stays empty, and one family per
    /// <see cref="Table"/>. The names are persisted and must not change.
    /// </summary>
    internal static readonly string[] Names = ["default", "revisions", "meta"];

    readonly nint cache;
    readonly DiskLayout layout;

    internal static string NameOf(Table table) => Names[(int)table + 1];

    internal RocksSettings(RocksOptions options, DiskLayout layout)
    {
        this.layout = layout;
        var memtableBytes = Math.Min(options.MemtableBytes, layout.MemtableBytes);
        cache = CreateCache(options.BlockCacheBytes);
        Database = Parse(
            $"""
            create_if_missing=true;
            create_missing_column_families=true;
            paranoid_checks=true;
            max_open_files={options.OpenFiles};
            stats_dump_period_sec=0;
            info_log_level=WARN_LEVEL;
            max_log_file_size=1M;
            keep_log_file_num=2;
            bytes_per_sync=1M;
            atomic_flush=true;
            max_background_jobs=2;
            max_manifest_file_size={MaxManifestBytes};
            manifest_preallocation_size=64K;
            """
        );
        // Record a checksum of each SST file in the MANIFEST. Snapshot transfers and the scrubber verify files against
        // these checksums.
        var checksums = rocksdb_file_checksum_gen_crc32c_factory_create();
        rocksdb_options_set_file_checksum_gen_factory(Database, checksums);
        rocksdb_file_checksum_gen_factory_destroy(checksums);
        Families =
        [
            Family(64 << 10, 4 << 10, Uncompressed),
            // Revisions are written in key order, so larger blocks compress better and keep the index small.
            // However, the smallest row must fill 1 % of a block (see BlockSizeDeviation).
            Family(memtableBytes, 6 << 10, Lz4),
            // Each batch rewrites only a few metadata rows, so a memtable of half the usual size is enough: this table
            // never triggers a flush.
            Family(memtableBytes / 2, 4 << 10, Uncompressed),
        ];
    }

    internal nint Database { get; }

    /// <summary>The column family options, in the order of <see cref="Names"/>.</summary>
    internal nint[] Families { get; }

    static nint CreateCache(long bytes)
    {
        var options = rocksdb_lru_cache_options_create();
        rocksdb_lru_cache_options_set_capacity(options, (nuint)bytes);
        rocksdb_lru_cache_options_set_num_shard_bits(options, (int)long.Log2(bytes / MinCacheShardBytes));
        var created = rocksdb_cache_create_lru_opts(options);
        rocksdb_lru_cache_options_destroy(options);
        return created;
    }

    nint Family(long memtableBytes, int blockBytes, string compression)
    {
        // A compaction writes its output before it deletes its input, so the output must fit into the disk reserve.
        var options = Parse(
            $"""
            write_buffer_size={memtableBytes};
            max_write_buffer_number=2;
            compression={compression};
            level_compaction_dynamic_level_bytes=true;
            target_file_size_base={layout.TableFileBytes};
            max_bytes_for_level_base={layout.LevelBytes};
            max_compaction_bytes={layout.LevelBytes};
            """
        );
        var table = rocksdb_block_based_options_create();
        rocksdb_block_based_options_set_block_size(table, (nuint)blockBytes);
        rocksdb_block_based_options_set_block_size_deviation(table, BlockSizeDeviation);
        rocksdb_block_based_options_set_block_cache(table, cache);
        rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
        rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1);
        rocksdb_options_set_block_based_table_factory(options, table);
        rocksdb_block_based_options_destroy(table);
        return options;
    }

    /// <summary>
    /// Creates default options and applies overrides written in the syntax of RocksDB's OPTIONS file.
    /// </summary>
    static nint Parse(string settings)
    {
        var options = rocksdb_options_create();
        nint error = 0;
        rocksdb_get_options_from_string(options, settings, options, ref error);
        Check(error);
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
