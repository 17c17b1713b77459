using Store.State;

namespace Store.Server;

/// <content>Deletes what compaction has given up, in small steps between turns.</content>
public sealed partial class ReplicaLoop
{
    readonly CompactionPace compactionPace = new();
    bool compactionLeft = true;
    long? compactionSince;

    /// <summary>What a compaction has given up is deleted. Called on the loop's thread; must return at once.</summary>
    internal Action<Revision, TimeSpan> Compacted { get; set; } = (_, _) => { };

    /// <summary>False: not now. The loop asks again after the next apply or tick.</summary>
    internal Func<bool> MayDelete { get; set; } = () => true;

    bool CompactSome(int rows)
    {
        if (!replica.State.IsCompacting)
            return replica.State.CompactSome(rows);
        if (!MayDelete())
            return false;
        var began = time.GetTimestamp();
        compactionSince ??= began;
        var isLeft = replica.State.CompactSome(rows);
        var step = time.GetElapsedTime(began);
        // The last step ends before it has looked at so many rows.
        if (isLeft)
            compactionPace.Took(rows, step);
        StoreMetrics.CompactionPauseMilliseconds.Record(step.TotalMilliseconds);
        StoreMetrics.CompactedKeys.Set(replica.State.CompactedRows);
        if (isLeft)
            return true;
        var took = time.GetElapsedTime(compactionSince.Value);
        StoreMetrics.CompactionMilliseconds.Record(took.TotalMilliseconds);
        StoreMetrics.LastCompaction.Set(time.GetUtcNow().ToUnixTimeSeconds());
        compactionSince = null;
        Compacted(view.Compacted, took);
        return false;
    }
}
