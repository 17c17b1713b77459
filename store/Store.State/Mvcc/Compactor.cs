using System.Buffers.Binary;
using Store.Raft;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Performs physical compaction in bounded steps. The compactor scans the changes between the previous and the new
/// lowest history floor and deletes the row that each change superseded. Each step writes its deletions and its
/// progress in one batch, so compaction resumes after a crash. Progress can differ between members and never affects
/// the applied state.
/// </summary>
/// <remarks>
/// A tombstone below the target revision is deleted together with the row that it superseded. A tombstone exactly at
/// the target revision is kept for watches that start at that revision. The next compaction deletes that tombstone, so
/// each scan includes the previous target revision.
/// </remarks>
sealed class Compactor(RowStorage storage, MvccStore store)
{
    /// <summary>
    /// The number of bytes after which a step ends. The limit matters for large values, because all writes are blocked
    /// while a step reads from disk.
    /// </summary>
    const int MaxStepBytes = 256 << 10;

    readonly EngineBatch batch = new();
    readonly SpanCompactor spans = new(store);
    CompactionProgress progress = new(-1, -1, RowId.None, -1);

    public void Restore() =>
        progress = storage.Engine.Get(Table.Meta, MetaKeys.CompactionProgress) is { } bytes
            ? CompactionProgress.Decode(bytes)
            : progress;

    /// <summary>Resumes trimming spans. The store must have been restored.</summary>
    public void RestoreSpans() => spans.Restore();

    /// <summary>The number of rows deleted since startup.</summary>
    public long Deleted { get; private set; }

    /// <summary>The number of rows visited since startup.</summary>
    public long Visited { get; private set; }

    /// <summary>
    /// The highest revision that the log scan has reached.
    /// </summary>
    public long Reached => progress.Reached;

    /// <summary>The revision after which no row has been deleted.</summary>
    public long DeletedUpTo => Math.Max(Reached, progress.SpanFloor);

    /// <summary>Whether all compacted rows have been deleted.</summary>
    public bool IsIdle => IsScanIdle && spans.IsIdle;

    bool IsScanIdle => progress.IsDone && progress.Finished == store.Floors.Lowest;

    /// <summary>Returns whether there are rows to delete without going beyond the given revision.</summary>
    public bool CanStep(long upTo) => IsScanIdle ? !spans.IsIdle && spans.NextFloor <= upTo : Reached < upTo;

    /// <summary>
    /// Runs one step, which visits up to <paramref name="maxRows"/> rows, or fewer if they are large.
    /// </summary>
    /// <param name="upTo">The last revision to visit. See <see cref="CanStep"/>.</param>
    public void Step(int maxRows, long upTo)
    {
        Invariant.Require(maxRows > 0 && CanStep(upTo));
        if (IsScanIdle)
        {
            progress = progress with { SpanFloor = Math.Max(progress.SpanFloor, spans.NextFloor) };
            Visited += spans.Step(maxRows, batch);
        }
        else
            Scan(maxRows, upTo);
        Deleted += batch.Operations.Count;
        batch.Put(Table.Meta, MetaKeys.CompactionProgress, progress.Encode());
        storage.Engine.Write(batch);
        batch.Clear();
    }

    void Scan(int maxRows, long upTo)
    {
        if (progress.IsDone)
            progress = progress with
            {
                Target = store.Floors.Lowest,
                Position = RowId.FirstOf(Math.Max(progress.Finished, 0)),
            };
        var next = Walk(maxRows, Math.Min(upTo, progress.Target));
        progress = next is { } position
            ? progress with
            {
                Position = position,
            }
            : progress with
            {
                Finished = progress.Target,
                Position = RowId.None,
            };
    }

    /// <summary>
    /// Visits the rows of one step and returns the position to resume from, or <c>null</c> if the target was reached.
    /// </summary>
    RowId? Walk(int maxRows, long upTo)
    {
        var end = RowId.FirstOf(upTo + 1);
        var seen = 0;
        var bytes = 0L;
        foreach (
            var (key, value) in storage.Engine.Scan(
                Table.Revisions,
                Row.EngineKey(progress.Position),
                Row.EngineKey(end)
            )
        )
        {
            var id = Row.ReadKey(key);
            if (seen++ == maxRows || bytes >= MaxStepBytes)
                return id;
            bytes += value.Length;
            Visit(id, Row.Checked(value));
        }
        return upTo < progress.Target ? end : null;
    }

    void Visit(RowId id, byte[] row)
    {
        Visited++;
        var superseded = Row.Superseded(row);
        var isDead = Row.IsTombstone(row) && id.Main.Value < progress.Target;
        var isNew = id.Main.Value > progress.Finished;
        if (isNew && !superseded.IsNone)
            batch.Delete(Table.Revisions, Row.EngineKey(superseded));
        if (isDead)
            batch.Delete(Table.Revisions, Row.EngineKey(id));
        store.Trim(Row.Fields(row).Key, progress.Target);
    }

    /// <summary>The persisted progress of physical compaction.</summary>
    /// <param name="Finished">The revision of the last completed compaction.</param>
    /// <param name="Target">
    /// The revision of the compaction in progress. It equals <paramref name="Finished"/> if no compaction is running.
    /// </param>
    /// <param name="Position">The row at which the scan resumes.</param>
    /// <param name="SpanFloor">The highest floor below which <see cref="SpanCompactor"/> may have deleted rows.</param>
    readonly record struct CompactionProgress(long Finished, long Target, RowId Position, long SpanFloor)
    {
        const byte Format = 1;

        public bool IsDone => Target == Finished;

        public long Reached => Math.Max(Finished, Position.Main.Value - (Position.Sub == 0 ? 1 : 0));

        public byte[] Encode() =>
            [
                Format,
                .. BigEndian.GetBytes(Finished),
                .. BigEndian.GetBytes(Target),
                .. Row.EngineKey(Position),
                .. BigEndian.GetBytes(SpanFloor),
            ];

        public static CompactionProgress Decode(byte[] bytes)
        {
            if (bytes[0] != Format)
                throw new StateFormatException(bytes[0], Format);
            return new(
                BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1)),
                BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(9)),
                Row.ReadKey(bytes.AsSpan(17, Row.KeyBytes)),
                BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(17 + Row.KeyBytes))
            );
        }
    }
}
