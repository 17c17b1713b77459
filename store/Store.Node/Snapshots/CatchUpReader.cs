using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Storage;
using Store.Storage.Wal;
using Store.Telemetry.Metrics;

namespace Store.Node.Snapshots;

/// <summary>Serves the leader's reads of compacted entries, and limits the disk space that is used for them.</summary>
/// <param name="maxBytes">The configured limit for the retained segments.</param>
sealed class CatchUpReader(CatchUpLog log, ReplicaLoop loop, long maxBytes, ILogger logger, Action<Exception> failed)
{
    static readonly Counter RetainedBytes = MetricRegistry.Gauge(
        "storecluster_wal_retained_bytes",
        "Size in bytes of the WAL segments that are kept only for members that are behind."
    );

    static readonly Counter ReadEntries = MetricRegistry.Counter(
        "storecluster_wal_catchup_entries_total",
        "Total number of log entries read from the WAL for members that were behind."
    );

    /// <summary>Returns immediately. Raft has at most one read in progress for each follower.</summary>
    public void Start(LogRead read) =>
        _ = Task.Run(() =>
        {
            try
            {
                var entries = Read(read);
                ReadEntries.Add(entries.Count);
                loop.Post(replica => replica.ReportLogRead(read, entries));
            }
            catch (Exception e)
            {
                failed(e);
            }
        });

    /// <summary>Leaves at least half of the free space to other uses, so that the segments never fill a disk.</summary>
    /// <param name="freeBytes">The free space of the WAL's file system, excluding the reserve.</param>
    public void Limit(long freeBytes)
    {
        log.Limit(() => loop.Status.Replicated, Math.Min(maxBytes, (freeBytes + log.RetainedBytes) / 2));
        RetainedBytes.Set(log.RetainedBytes);
    }

    IReadOnlyList<Entry> Read(LogRead read)
    {
        try
        {
            return log.Read(read.First);
        }
        catch (StorageException e)
        {
            SnapshotLog.CatchUpFailed(logger, read.Follower.ToString(), e.Message);
            return [];
        }
    }
}
