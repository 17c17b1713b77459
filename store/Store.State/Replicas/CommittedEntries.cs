using Store.Raft;
using Store.Raft.Log;

namespace Store.State.Replicas;

/// <summary>The entries that are committed but not applied yet, in log order.</summary>
sealed class CommittedEntries(ReplicaOptions options)
{
    List<Entry> entries = [];

    public bool IsEmpty => entries.Count == 0;

    public void Append(IReadOnlyList<Entry> committed)
    {
        if (entries.Count == 0)
            entries = [.. committed];
        else
            entries.AddRange(committed);
    }

    /// <summary>Drops the entries that a snapshot already includes.</summary>
    public void DropThrough(LogIndex index) => entries.RemoveAll(entry => entry.Index <= index);

    /// <summary>
    /// Removes the next batch. The batch is small enough not to delay messages and heartbeats for long.
    /// </summary>
    public List<Entry> TakeBatch()
    {
        var count = 0;
        var bytes = 0L;
        while (count < entries.Count && count < options.MaxApplyEntries && bytes < options.MaxApplyBytes)
            bytes += entries[count++].SizeBytes;
        var batch = entries;
        entries = batch.Count == count ? [] : batch.GetRange(count, batch.Count - count);
        batch.RemoveRange(count, batch.Count - count);
        return batch;
    }

    /// <summary>Returns entries that were not applied to the front of the queue.</summary>
    public void Requeue(List<Entry> unapplied) => entries.InsertRange(0, unapplied);

    /// <summary>Moves the entries after the applied index from a batch to the front of the queue.</summary>
    public void RequeueAfter(LogIndex applied, List<Entry> batch)
    {
        var first = batch.Count;
        while (first > 0 && batch[first - 1].Index > applied)
            first--;
        if (first == batch.Count)
            return;
        Requeue(batch.GetRange(first, batch.Count - first));
        batch.RemoveRange(first, batch.Count - first);
    }
}
