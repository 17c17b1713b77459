using Store.Protocol.Etcdserverpb;
using Store.Raft;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State;

/// <summary>Answers ranges from one root of the index: a view's, or the writer's own in the middle of a
/// transaction.</summary>
/// <param name="Current">The newest revision that the root holds.</param>
/// <param name="Compacted">Reads below are refused.</param>
readonly record struct RangeReader(IndexNode Root, long Current, long Compacted, RowSource Rows)
{
    public StoreError Check(long revision) =>
        revision > Current ? StoreError.FutureRevision
        : revision > 0 && revision < Compacted ? StoreError.Compacted
        : StoreError.None;

    /// <summary>Null when a row was deleted under the reader: compaction has passed the revision since the root was
    /// made.</summary>
    /// <param name="costMax">AnswerTooLarge when the rows would take more (<see cref="ResponseCost"/>).</param>
    public RangeResult? Range(RangeRequest request, long costMax = long.MaxValue)
    {
        var error = RequestValidation.CheckSort(request);
        if (error == StoreError.None)
            error = Check(request.Revision);
        if (error != StoreError.None)
            return Failed(error);
        var revision = request.Revision <= 0 ? Current : request.Revision;
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        if (range.IsSingle && !HasFilters(request))
            return Single(request, range.From, revision, costMax);
        if (request.CountOnly)
            return new(StoreError.None, new(Current), [], More: false, IndexReader.Count(Root, range, revision));
        error = Find(request, costMax, out var found);
        return error == StoreError.None ? Result(request, found, costMax)
            : error == StoreError.Compacted ? null
            : Failed(error);
    }

    /// <summary>
    /// Which rows answer a range, in the order that it asks for; none of them is read but for a sort by value.
    /// AnswerTooLarge when that takes too much memory, Compacted when compaction has taken a row that had to be looked
    /// at.
    /// </summary>
    public StoreError Find(RangeRequest request, long costMax, out FoundRange found)
    {
        var revision = request.Revision <= 0 ? Current : request.Revision;
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var count = IndexReader.Count(Root, range, revision);
        var limit = request.Limit > 0 ? request.Limit : long.MaxValue;
        found = new([], More: false, count);
        if (HasFilters(request) || IsSorted(request))
        {
            var selected = new SelectedRows(request, this, revision, limit, costMax);
            IndexReader.Walk(Root, range, revision, descending: false, ref selected);
            if (selected.Error == StoreError.None)
                found = new(selected.InOrder(), More: selected.Matched > limit, count);
            return selected.Error;
        }
        if (Math.Min(limit, count) > costMax / ResponseCost.Row)
            return StoreError.AnswerTooLarge;
        var rows = new PlainRows(revision, Math.Min(limit, count));
        IndexReader.Walk(Root, range, revision, descending: IsKeyDescending(request), ref rows);
        found = new(rows.Found, More: count > limit, count);
        return StoreError.None;
    }

    /// <summary>The first rows of the range at the revision, in order of their keys.</summary>
    public List<FoundRow> Page(KeyRange range, long revision, int rowsMax)
    {
        var rows = new PlainRows(revision, rowsMax);
        IndexReader.Walk(Root, range, revision, descending: false, ref rows);
        return rows.Found;
    }

    /// <summary>The keys that are there now, in order; what a deletion removes.</summary>
    public List<KeyEntry> LiveEntries(KeyRange range)
    {
        var visitor = new LiveEntriesVisitor([]);
        IndexReader.Walk(Root, range, Current, descending: false, ref visitor);
        return visitor.Found;
    }

    RangeResult Failed(StoreError error) => new(error, new(Current), [], More: false, 0);

    RangeResult? Single(RangeRequest request, ReadOnlySpan<byte> key, long revision, long costMax)
    {
        if (IndexReader.Find(Root, key) is not { } entry || !entry.TryAt(revision, out var id))
            return new(StoreError.None, new(Current), [], More: false, 0);
        if (request.CountOnly)
            return new(StoreError.None, new(Current), [], More: false, 1);
        if (Encoded(entry.Found(id), request.KeysOnly) is not { } keyValue)
            return null;
        return ResponseCost.Of(keyValue.Length) > costMax
            ? Failed(StoreError.AnswerTooLarge)
            : new(StoreError.None, new(Current), [keyValue], More: false, 1);
    }

    RangeResult? Result(RangeRequest request, FoundRange found, long costMax)
    {
        var keyValues = new ReadOnlyMemory<byte>[found.Rows.Count];
        var cost = 0L;
        for (var i = 0; i < keyValues.Length; i++)
        {
            if (Encoded(found.Rows[i], request.KeysOnly) is not { } keyValue)
                return null;
            if ((cost += ResponseCost.Of(keyValue.Length)) > costMax)
                return Failed(StoreError.AnswerTooLarge);
            keyValues[i] = keyValue;
        }
        return new(StoreError.None, new(Current), keyValues, found.More, found.Count);
    }

    /// <summary>Null when compaction took the row.</summary>
    public ReadOnlyMemory<byte>? Encoded(FoundRow found, bool keysOnly)
    {
        if (keysOnly && found.IsNewest)
        {
            var entry = found.Entry;
            return KeyValueCodec.Encode(
                new()
                {
                    Key = entry.Key,
                    Create = entry.Change.Create,
                    Mod = entry.Main,
                    Version = entry.Change.Version,
                    Lease = entry.Change.Lease,
                }
            );
        }
        if (Load(found) is not { } row)
            return null;
        return keysOnly ? KeyValueCodec.WithoutValue(Row.KeyValue(row).Span) : Row.KeyValue(row);
    }

    /// <summary>The length of what <see cref="Encoded"/> returns of the key's newest change.</summary>
    public static int EncodedSize(in KeyEntry entry, bool keysOnly) =>
        KeyValueCodec.SizeOf(
            entry.KeyBytes,
            entry.Change.Create,
            entry.Main,
            entry.Change.Version,
            keysOnly ? 0 : entry.Change.ValueBytes,
            entry.Change.Lease
        );

    /// <summary>The same of the change with the id, null when compaction took its row.</summary>
    public int? EncodedSize(in KeyEntry entry, RowId id, bool keysOnly) =>
        id == entry.Id ? EncodedSize(entry, keysOnly) : Encoded(entry.Found(id), keysOnly)?.Length;

    internal ReadOnlyMemory<byte>? Load(FoundRow found) => Rows.Load(found.Id, found.IsNewest);

    /// <summary>For a pinned view and for the writer, whose rows compaction cannot delete.</summary>
    internal ReadOnlyMemory<byte> LoadPinned(FoundRow found)
    {
        var row = Load(found);
        Invariant.Require(row is not null);
        return row.Value;
    }

    public static bool HasFilters(RangeRequest request) =>
        (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0;

    /// <summary>Neither sorted nor filtered, and with rows in the response.</summary>
    public static bool IsPlain(RangeRequest request) =>
        !request.CountOnly && !HasFilters(request) && !IsSorted(request) && !IsKeyDescending(request);

    /// <summary>Order by key needs no sorting: the index has it.</summary>
    static bool IsSorted(RangeRequest request) => request.SortTarget != SortTarget.Key;

    static bool IsKeyDescending(RangeRequest request) =>
        request.SortTarget == SortTarget.Key && request.SortOrder == SortOrder.Descend;

    struct PlainRows(long revision, long limit) : IEntryVisitor
    {
        public readonly List<FoundRow> Found = new((int)Math.Min(limit, 1 << 20));

        public readonly bool Visit(in KeyEntry entry)
        {
            if (Found.Count >= limit)
                return false;
            if (entry.TryAt(revision, out var id))
                Found.Add(entry.Found(id));
            return true;
        }
    }

    readonly struct LiveEntriesVisitor(List<KeyEntry> found) : IEntryVisitor
    {
        public readonly List<KeyEntry> Found = found;

        public bool Visit(in KeyEntry entry)
        {
            if (!entry.Tombstone)
                Found.Add(entry);
            return true;
        }
    }
}

/// <param name="More">There are further rows after the limit.</param>
/// <param name="Count">Keys of the range, whatever limit and filters say.</param>
readonly record struct FoundRange(List<FoundRow> Rows, bool More, long Count);
