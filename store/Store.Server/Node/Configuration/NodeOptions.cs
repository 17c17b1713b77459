using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Server;

/// <summary>What the flags mean to each part.</summary>
static class NodeOptions
{
    public static ReplicaOptions Replica(ServerOptions options, NodeId self) =>
        Replica(options, self, DiskLayout.Of(options.WalDirectory ?? options.DataDirectory));

    static ReplicaOptions Replica(ServerOptions options, NodeId self, DiskLayout disk) =>
        new()
        {
            Raft = new()
            {
                Id = self,
                ElectionTimeoutTicks = Math.Max(2, options.ElectionTimeoutMs / options.HeartbeatIntervalMs),
                HeartbeatTicks = 1,
                UncommittedBytesMax = options.Memory.Log,
                InflightBytesMax = options.Memory.Inflight,
            },
            Incarnation = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            Namespace = options.PeerNamespace,
            TickMilliseconds = options.HeartbeatIntervalMs,
            State = State(options),
            LearnersMax = options.LearnersMax,
            StrictReconfigCheck = options.StrictReconfigCheck,
            CatchUpEntries = (ulong)Math.Max(0, options.SnapshotCatchUpEntries),
            PendingBytesMax = options.Memory.Proposals + options.RequestBytesMax,
            LogMemoryBytes = Math.Min(options.Memory.Log, disk.LogBytes),
            CatchUpBytes = Math.Min(options.Memory.CatchUpLog, disk.SegmentBytes),
            AwaitedLogBytes = Math.Min(options.Memory.AwaitedLog, disk.LogBytes / 2),
        };

    public static StateOptions State(ServerOptions options) =>
        new()
        {
            QuotaBytes = options.QuotaBytes,
            AnswerBytesMax = options.ReadResponseBytesMax,
            ResidentBytesMax = options.Memory.State,
            ValueCacheBytes = options.Memory.Values,
            EventTailBytes = options.Memory.Events,
            LeaseTtlMinSeconds = (3 * options.ElectionTimeoutMs / 2 + 999) / 1000,
        };

    public static LoopOptions Loop(ServerOptions options) =>
        new(TimeSpan.FromMilliseconds(options.HeartbeatIntervalMs), options.RequestTimeout, options.RequestBytesMax)
        {
            ElectionTimeout = TimeSpan.FromMilliseconds(options.ElectionTimeoutMs),
            QueuedBytesMax = options.Memory.Proposals + options.RequestBytesMax,
            SlowApply = options.Warnings.Apply,
        };

    /// <summary>etcd's "backend commit" is what an apply waits for: here the engine's write. A flush runs beside it and
    /// holds nobody up.</summary>
    public static RocksOptions Rocks(ServerOptions options, ILogger logger) =>
        new()
        {
            Corrupted = problem =>
            {
                StoreMetrics.CorruptionsDetected.Add();
                Log.StateCorrupt(logger, problem);
            },
            BlockCacheBytes = options.Memory.Blocks,
            MemtableBytes = options.Memory.Memtable,
            Committed = duration => StoreMetrics.BackendCommitSeconds.Record(duration.TotalSeconds),
            Flushed = duration => StoreMetrics.SnapshotFsyncSeconds.Record(duration.TotalSeconds),
        };

    /// <summary>As etcd has it.</summary>
    static readonly TimeSpan SlowSync = TimeSpan.FromSeconds(1);

    public static WalOptions Wal(ServerOptions options, ILogger logger) =>
        new()
        {
            SegmentBytes = options.Memory.WalSegment,
            Sync = !options.UnsafeNoSync,
            Synced = duration =>
            {
                StoreMetrics.WalFsyncSeconds.Record(duration.TotalSeconds);
                if (duration > SlowSync)
                    Log.SyncSlow(logger, GoDuration.Format(duration), GoDuration.Format(SlowSync));
            },
            Written = (bytes, duration) =>
            {
                StoreMetrics.WalWriteBytes.Add(bytes);
                StoreMetrics.WalWriteSeconds.Record(duration.TotalSeconds);
            },
        };
}
