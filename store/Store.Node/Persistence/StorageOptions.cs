using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Protocol;
using Store.Storage.Engine;
using Store.Storage.Wal;
using Store.Telemetry.Metrics;

namespace Store.Node.Persistence;

/// <summary>
/// Creates the options for the write-ahead log and the engine, and connects them to the node's metrics and logger.
/// </summary>
static class StorageOptions
{
    /// <summary>The duration above which a sync is logged as slow. It is the same as in etcd.</summary>
    static readonly TimeSpan SlowSyncThreshold = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Creates the storage engine options. Engine writes are reported as etcd's "backend commit", because they are the
    /// operation that blocks applying log entries. Flushes run in the background and do not delay log entries.
    /// </summary>
    public static RocksOptions Rocks(NodeOptions options, ILogger logger) =>
        new()
        {
            Corrupted = problem =>
            {
                StorageMetrics.CorruptionsDetected.Add();
                PersistenceLog.StateCorrupt(logger, problem);
            },
            BlockCacheBytes = options.Memory.Engine.Blocks,
            OpenFiles = options.Memory.Engine.OpenFiles(ProcessMetrics.FileLimit),
            MemtableBytes = options.Memory.Engine.Memtable,
            Committed = duration => StorageMetrics.BackendCommitSeconds.Record(duration.TotalSeconds),
            Flushed = duration => StorageMetrics.SnapshotFsyncSeconds.Record(duration.TotalSeconds),
        };

    public static WalOptions Wal(NodeOptions options, ILogger logger) =>
        new()
        {
            SegmentBytes = options.Memory.Engine.WalSegment,
            MaxHeldSegments = (int)(options.Memory.Bytes / 8 / options.Memory.Engine.WalSegment),
            Sync = !options.UnsafeNoSync,
            Synced = duration =>
            {
                StorageMetrics.WalFsyncSeconds.Record(duration.TotalSeconds);
                if (duration > SlowSyncThreshold)
                    PersistenceLog.SyncSlow(logger, GoDuration.Format(duration), GoDuration.Format(SlowSyncThreshold));
            },
            Written = (bytes, duration) =>
            {
                StorageMetrics.WalWriteBytes.Add(bytes);
                StorageMetrics.WalWriteSeconds.Record(duration.TotalSeconds);
            },
        };
}
