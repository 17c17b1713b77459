using Store.State.Mvcc;

namespace Store.Node.Replication;

/// <content>Deletes the rows of compacted revisions in small steps between loop iterations.</content>
public sealed partial class ReplicaLoop
{
    readonly CompactionBatchSizer compactionBatches = new();
    bool hasCompactionWork = true;
    long? compactionSince;

    /// <summary>
    /// The callback for when all rows of a compaction have been deleted. It runs on the replica thread and must not
    /// block.
    /// </summary>
    internal Action<Revision, TimeSpan> Compacted { get; set; } = (_, _) => { };

    /// <summary>
    /// Returns the revision up to which rows may be deleted, or <c>null</c> if there is no limit. Deleting rows with
    /// later revisions is postponed. The loop checks the limit again after it applies entries or processes a tick.
    /// </summary>
    internal Func<Revision?> DeletableUpTo { get; set; } = () => null;

    /// <summary>
    /// Runs at least one compaction step. Further steps run until compaction has visited twice as many rows as the
    /// current loop iteration wrote. Otherwise, a steady load of large transactions would write rows faster than
    /// compaction can delete them.
    /// </summary>
    void Compact(bool busy, long written)
    {
        var (started, targetVisits) = (time.GetTimestamp(), replica.State.CompactionVisits + 2 * written);
        do
        {
            hasCompactionWork = CompactStep(compactionBatches.NextBatchSize(busy));
        } while (
            hasCompactionWork
            && replica.State.CompactionVisits < targetVisits
            && time.GetElapsedTime(started) < TimeSlice
        );
    }

    bool CompactStep(int rows)
    {
        if (!replica.State.IsCompacting)
            return replica.CompactBatch(rows);
        var started = time.GetTimestamp();
        compactionSince ??= started;
        var hasMore = replica.CompactBatch(rows, DeletableUpTo());
        var step = time.GetElapsedTime(started);
        // Exclude the last step from the estimate, because it visits fewer rows than requested.
        if (hasMore)
            compactionBatches.Record(rows, step);
        ReplicationMetrics.CompactionPauseMilliseconds.Record(step.TotalMilliseconds);
        ReplicationMetrics.CompactedKeys.Set(replica.State.CompactedRows);
        if (replica.State.IsCompacting)
            return hasMore;
        var took = time.GetElapsedTime(compactionSince.Value);
        ReplicationMetrics.CompactionMilliseconds.Record(took.TotalMilliseconds);
        ReplicationMetrics.LastCompaction.Set(time.GetUtcNow().ToUnixTimeSeconds());
        compactionSince = null;
        Compacted(new(view.HistoryFloors.Highest), took);
        return false;
    }

    public Task<bool> IsCompactingAsync() => QueryAsync(static replica => replica.State.IsCompacting);
}
