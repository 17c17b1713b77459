using Google.Protobuf;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Deletes the rows below the history floors that are higher than the lowest floor, which only happens with tenants.
/// <see cref="Compactor"/> scans the shared event log, so it would read every tenant's rows to trim one tenant. This
/// class finds the rows through the key index instead and reads none of them.
/// </summary>
/// <remarks>
/// It may run only while the log scan is idle, because only then does the index list every stored row. Its position is
/// not persisted: after a restart, it visits each span again, and deleting a row twice is harmless.
/// </remarks>
sealed class SpanCompactor(MvccStore store)
{
    /// <summary>The number of unchanged keys that take as long to skip as one row takes to delete.</summary>
    const int SkippedKeysPerRow = 8;

    /// <summary>
    /// The maximum number of steps over which the history of one key is spread. Each step copies the rest of that
    /// history, so more steps would take quadratic time.
    /// </summary>
    const int StepsPerKey = 16;

    readonly Queue<(KeySpan Keys, long Floor)> queue = [];
    RevisionMap finished = RevisionMap.Uniform(RevisionMap.Never);
    RevisionMap? running;
    ByteString? cursor;

    public bool IsIdle => running is null && (store.Floors.IsUniform || finished == store.Floors);

    /// <summary>The highest revision of a row that the next step may delete.</summary>
    public long NextFloor => (running ?? store.Floors).Highest;

    /// <summary>
    /// Schedules the first visit of each span. It must take place even if the log scan overtakes the span, because a
    /// saved index can list keys whose rows are gone, and the scan finds keys only through their rows.
    /// </summary>
    public void Restore()
    {
        if (!store.Floors.IsUniform)
            Plan(running = store.Floors);
    }

    /// <summary>Adds about <paramref name="maxRows"/> deletions to the batch and removes them from the index.</summary>
    /// <returns>The number of keys visited.</returns>
    public int Step(int maxRows, EngineBatch batch)
    {
        if (running is null)
            Plan(running = store.Floors);
        var visited = 0;
        while (queue.Count > 0 && batch.Operations.Count + visited / SkippedKeysPerRow < maxRows)
            visited += 1 + StepSpan(maxRows, batch);
        if (queue.Count == 0)
        {
            finished = running;
            running = null;
        }
        return visited;
    }

    void Plan(RevisionMap floors)
    {
        foreach (var (keys, floor) in floors.Spans)
            if (floor > Math.Max(floors.Lowest, finished.LowestIn(keys)))
                queue.Enqueue((keys, floor));
    }

    int StepSpan(int maxRows, EngineBatch batch)
    {
        var (keys, floor) = queue.Peek();
        var page = new Page(floor, maxRows * SkippedKeysPerRow, []);
        var rest = keys with { From = cursor ?? keys.From };
        // A tombstone exactly at the previous floor was kept, so that revision is visited again.
        IndexReader.WalkChanged(store.Reader.Root, rest.Range, finished.LowestIn(keys) - 1, ref page);
        var next = page.Next;
        foreach (var key in page.Found)
        {
            if (batch.Operations.Count < maxRows && Trim(key, floor, maxRows, batch))
                continue;
            next = key;
            break;
        }
        cursor = next is null ? null : UnsafeByteOperations.UnsafeWrap(next);
        if (next is null)
            queue.Dequeue();
        return page.Visited;
    }

    /// <summary>Deletes the oldest rows of a key. Returns <c>false</c> if more rows remain below the floor.</summary>
    bool Trim(byte[] key, long floor, int maxRows, EngineBatch batch)
    {
        var entry = IndexReader.Find(store.Reader.Root, key)!.Value;
        var limit = Math.Max(Math.Max(maxRows, StepsPerKey), entry.Older.Count / StepsPerKey);
        var upTo = limit < entry.Older.Count ? Math.Min(floor, entry.Older[limit].Main) : floor;
        // A transaction can change one key many times, and its rows are deleted together.
        if (upTo < floor && upTo == entry.Older[0].Main)
            upTo++;
        var rows = entry.Older.Count - entry.OlderCountAfter(upTo);
        for (var i = 0; i < rows; i++)
            batch.Delete(Table.Revisions, Row.EngineKey(entry.Older[i].Id));
        if (entry.IsRemovedByCompaction(upTo))
            batch.Delete(Table.Revisions, Row.EngineKey(entry.Id));
        store.Trim(key, upTo);
        return upTo == floor;
    }

    /// <summary>Collects the keys that have rows below the floor.</summary>
    struct Page(long floor, int maxKeys, List<byte[]> found) : IEntryVisitor
    {
        public readonly List<byte[]> Found => found;

        public int Visited { get; private set; }

        /// <summary>The first key that was not examined, or <c>null</c> at the end of the span.</summary>
        public byte[]? Next { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (Visited++ + found.Count * SkippedKeysPerRow >= maxKeys)
                Next = entry.Key;
            else if (entry.IsRemovedByCompaction(floor) || (entry.Older.Count > 0 && entry.Older[0].Main <= floor))
                found.Add(entry.Key);
            return Next is null;
        }
    }
}
