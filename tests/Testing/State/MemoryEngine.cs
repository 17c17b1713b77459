using System.Collections.Immutable;
using Store.Raft;
using Store.State.Engine;

namespace Testing.State;

/// <summary>
/// An in-memory engine for the simulator and for tests. Rows are stored in immutable sets, so a snapshot is just a
/// reference. Like a real disk, the engine can lose data. <see cref="Crash"/> discards the newest unflushed batches,
/// but never part of a batch.
/// </summary>
public sealed class MemoryEngine : IKeyValueEngine
{
    static readonly IComparer<EngineRow> ByKey = Comparer<EngineRow>.Create(
        (a, b) => a.Key.AsSpan().SequenceCompareTo(b.Key)
    );
    static readonly ImmutableSortedSet<EngineRow> NoRows = ImmutableSortedSet.Create(ByKey);

    readonly bool forgets;
    readonly List<Content> unflushed = [];
    Content content;
    Content flushed;
    List<byte[]> saved = [];
    bool closed;

    /// <summary>Creates an empty engine.</summary>
    /// <param name="forgets">
    /// Whether <see cref="Crash"/> can lose unflushed writes. If <c>false</c>, each write is flushed immediately.
    /// </param>
    public MemoryEngine(bool forgets = true)
        : this(forgets, new(NoRows, NoRows, 0)) { }

    MemoryEngine(bool forgets, Content content)
    {
        this.forgets = forgets;
        this.content = content;
        flushed = content;
    }

    /// <summary>The number of batches that a crash can lose.</summary>
    public int UnflushedBatches => unflushed.Count;

    public long AllocatedBytes => content.Bytes;

    public void Write(EngineBatch batch)
    {
        var next = OpenContent.With(batch);
        if (forgets)
            unflushed.Add(next);
        else
            flushed = next;
        content = next;
    }

    public byte[]? Get(Table table, ReadOnlySpan<byte> key) => OpenContent.Get(table, key.ToArray());

    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
        OpenContent.Scan(table, from.ToArray(), to?.ToArray());

    public IEngineSnapshot Snapshot() => OpenContent;

    public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => saved = [.. chunks.Select(piece => piece.ToArray())];

    public IEnumerable<byte[]> ReadSaved() => saved;

    /// <summary>Makes all previous writes durable across a crash.</summary>
    public void Flush()
    {
        flushed = content;
        unflushed.Clear();
    }

    /// <summary>
    /// Discards the newest batches and treats the rest as flushed. A closed engine is reopened, as after a restart.
    /// </summary>
    public void Crash(int lostBatches)
    {
        Invariant.Require(lostBatches >= 0 && lostBatches <= unflushed.Count);
        var kept = unflushed.Count - lostBatches;
        content = kept == 0 ? flushed : unflushed[kept - 1];
        closed = false;
        Flush();
    }

    /// <summary>
    /// Returns an independent, fully flushed copy of the engine. The simulator uses it to transfer snapshots.
    /// </summary>
    public MemoryEngine Fork() => new(forgets, content) { saved = saved };

    /// <summary>Closes the engine. Subsequent reads and writes throw.</summary>
    public void Close() => closed = true;

    Content OpenContent => closed ? throw new ObjectDisposedException(nameof(MemoryEngine)) : content;

    sealed record Content(ImmutableSortedSet<EngineRow> Revisions, ImmutableSortedSet<EngineRow> Meta, long Bytes)
        : IEngineSnapshot
    {
        ImmutableSortedSet<EngineRow> Rows(Table table) => table == Table.Revisions ? Revisions : Meta;

        public byte[]? Get(Table table, ReadOnlySpan<byte> key) => Get(table, key.ToArray());

        public byte[]? Get(Table table, byte[] key) =>
            Rows(table).TryGetValue(new(key, []), out var row) ? row.Value : null;

        public IEnumerable<byte[]?> Values(Table table, IEnumerable<byte[]> keys) =>
            keys.Select(key => Get(table, key));

        public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
            Scan(table, from.ToArray(), to?.ToArray());

        public IEnumerable<EngineRow> Scan(Table table, byte[] from, byte[]? to)
        {
            var rows = Rows(table);
            for (var at = LowerBound(rows, from); at < rows.Count; at++)
            {
                var row = rows[at];
                if (to is not null && row.Key.AsSpan().SequenceCompareTo(to) >= 0)
                    yield break;
                yield return row;
            }
        }

        public Content With(EngineBatch batch)
        {
            ImmutableSortedSet<EngineRow>.Builder[] tables = [Revisions.ToBuilder(), Meta.ToBuilder()];
            var bytes = Bytes;
            foreach (var operation in batch.Operations)
            {
                var rows = tables[(int)operation.Table];
                if (operation.RangeEnd is { } end)
                    bytes -= RemoveRange(rows, operation.Key, end);
                else
                    bytes -= Remove(rows, operation.Key);
                if (operation.Value is not { } value)
                    continue;
                rows.Add(new(operation.Key, value.ToArray()));
                bytes += operation.Key.Length + value.Length;
            }
            return new(tables[0].ToImmutable(), tables[1].ToImmutable(), bytes);
        }

        public void Dispose() { }

        static long Remove(ImmutableSortedSet<EngineRow>.Builder rows, byte[] key)
        {
            if (!rows.TryGetValue(new(key, []), out var row))
                return 0;
            rows.Remove(row);
            return row.Key.Length + row.Value.Length;
        }

        static long RemoveRange(ImmutableSortedSet<EngineRow>.Builder rows, byte[] from, byte[] to)
        {
            var frozen = rows.ToImmutable();
            long bytes = 0;
            for (
                var at = LowerBound(frozen, from);
                at < frozen.Count && frozen[at].Key.AsSpan().SequenceCompareTo(to) < 0;
                at++
            )
                bytes += Remove(rows, frozen[at].Key);
            return bytes;
        }

        static int LowerBound(ImmutableSortedSet<EngineRow> rows, byte[] key)
        {
            var at = rows.IndexOf(new(key, []));
            return at < 0 ? ~at : at;
        }
    }
}
