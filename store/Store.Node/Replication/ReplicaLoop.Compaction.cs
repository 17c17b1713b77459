using Store.State;

namespace Store.Node.Replication;

/// <content>Deletes what compaction has given up, in small steps between turns.</content>
public sealed partial class ReplicaLoop
{
    readonly CompactionBatchSizer compactionBatches = new();
    bool compactionLeft = true;
    long? compactionSince;

    /// <summary>What a compaction has given up is deleted. Called on the loop's thread; must return at once.</summary>
    internal Action<Revision, TimeSpan> Compacted { get; set; } = (_, _) => { };

    /// <summary>Null: all. What is behind it waits: the loop asks again after the next apply or tick.</summary>
    internal Func<Revision?> DeletableUpTo { get; set; } = () => null;

    /// <summary>One step, and more until it has looked at twice as many rows as the turn has written. Else it would
    /// fall behind for good under a load of large transactions.</summary>
    void Compact(bool busy, long written)
    {
        var (began, enough) = (time.GetTimestamp(), replica.State.CompactionVisits + 2 * written);
        do
        {
            compactionLeft = CompactSome(compactionBatches.Rows(busy));
        } while (compactionLeft && replica.State.CompactionVisits < enough && time.GetElapsedTime(began) < TurnMax);
    }

    bool CompactSome(int rows)
    {
        if (!replica.State.IsCompacting)
            return replica.CompactSome(rows);
        var began = time.GetTimestamp();
        compactionSince ??= began;
        var isLeft = replica.CompactSome(rows, DeletableUpTo());
        var step = time.GetElapsedTime(began);
        // The last step ends before it has looked at so many rows.
        if (isLeft)
            compactionBatches.Took(rows, step);
        ReplicationMetrics.CompactionPauseMilliseconds.Record(step.TotalMilliseconds);
        ReplicationMetrics.CompactedKeys.Set(replica.State.CompactedRows);
        if (replica.State.IsCompacting)
            return isLeft;
        var took = time.GetElapsedTime(compactionSince.Value);
        ReplicationMetrics.CompactionMilliseconds.Record(took.TotalMilliseconds);
        ReplicationMetrics.LastCompaction.Set(time.GetUtcNow().ToUnixTimeSeconds());
        compactionSince = null;
        Compacted(view.Compacted, took);
        return false;
    }

    public Task<bool> IsCompactingAsync() => AskAsync(static replica => replica.State.IsCompacting);
}
