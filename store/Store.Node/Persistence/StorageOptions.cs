using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Storage;
using Store.Telemetry.Logging;

namespace Store.Node.Persistence;

/// <summary>The options of the write-ahead log and the engine, connected to the node's metrics and log.</summary>
static class StorageOptions
{
    /// <summary>As etcd has it.</summary>
    static readonly TimeSpan SlowSync = TimeSpan.FromSeconds(1);

    /// <summary>etcd's "backend commit" is what an apply waits for: here the engine's write. A flush runs beside it and
    /// holds nobody up.</summary>
    public static RocksOptions Rocks(NodeOptions options, ILogger logger) =>
        new()
        {
            Corrupted = problem =>
            {
                StorageMetrics.CorruptionsDetected.Add();
                PersistenceLog.StateCorrupt(logger, problem);
            },
            BlockCacheBytes = options.Memory.Blocks,
            MemtableBytes = options.Memory.Memtable,
            Committed = duration => StorageMetrics.BackendCommitSeconds.Record(duration.TotalSeconds),
            Flushed = duration => StorageMetrics.SnapshotFsyncSeconds.Record(duration.TotalSeconds),
        };

    public static WalOptions Wal(NodeOptions options, ILogger logger) =>
        new()
        {
            SegmentBytes = options.Memory.WalSegment,
            Sync = !options.UnsafeNoSync,
            Synced = duration =>
            {
                StorageMetrics.WalFsyncSeconds.Record(duration.TotalSeconds);
                if (duration > SlowSync)
                    PersistenceLog.SyncSlow(logger, GoDuration.Format(duration), GoDuration.Format(SlowSync));
            },
            Written = (bytes, duration) =>
            {
                StorageMetrics.WalWriteBytes.Add(bytes);
                StorageMetrics.WalWriteSeconds.Record(duration.TotalSeconds);
            },
        };
}
