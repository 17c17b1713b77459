using Store.Protocol.Etcdserverpb;
using Store.Raft;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Mvcc;

/// <summary>
/// Serves range reads from one index root, which belongs either to a view or to the writer during a transaction.
/// </summary>
/// <param name="Current">The latest revision in the index.</param>
/// <param name="Compacted">For each key, the revision below which reads are rejected.</param>
readonly record struct RangeReader(IndexRoot Root, long Current, RevisionMap Compacted, RowSource Rows)
{
    /// <summary>Returns <c>InvalidSortOption</c> if the sort order or sort target is unknown.</summary>
    public static StoreError CheckSort(RangeRequest request) =>
        request.SortOrder is < SortOrder.None or > SortOrder.Descend
        || request.SortTarget is < SortTarget.Key or > SortTarget.Value
            ? StoreError.InvalidSortOption
            : StoreError.None;

    public StoreError Check(RangeRequest request) =>
        Check(request.Revision, new(request.Key.Span, request.RangeEnd.Span));

    public StoreError Check(long revision, KeyRange range) =>
        revision > Current ? StoreError.FutureRevision
        : revision > 0 && revision < Compacted.HighestIn(range.From, range.To) ? StoreError.Compacted
        : StoreError.None;

    /// <summary>
    /// Reads a range. Returns <c>null</c> if a concurrent compaction deleted a row that the read needs.
    /// </summary>
    /// <param name="maxCost">
    /// The memory limit for the rows, as estimated by <see cref="ResponseCost"/>. A larger result fails with
    /// <see cref="StoreError.ResponseTooLarge"/>.
    /// </param>
    public RangeResult? Range(RangeRequest request, long maxCost = long.MaxValue)
    {
        var error = CheckSort(request);
        if (error == StoreError.None)
            error = Check(request);
        if (error != StoreError.None)
            return Failed(error);
        var revision = request.Revision <= 0 ? Current : request.Revision;
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        if (range.IsSingle && !HasFilters(request))
            return Single(request, range.From, revision, maxCost);
        if (request.CountOnly)
            return new(StoreError.None, new(Current), [], More: false, IndexReader.Count(Root, range, revision));
        error = Find(request, maxCost, out var found);
        return error == StoreError.None ? Result(request, found, maxCost)
            : error == StoreError.Compacted ? null
            : Failed(error);
    }

    /// <summary>
    /// Finds the rows of a range in the requested order. The rows are read only if the request sorts by value. Returns
    /// <see cref="StoreError.ResponseTooLarge"/> if the operation needs too much memory, or <c>Compacted</c> if a
    /// required row was deleted.
    /// </summary>
    StoreError Find(RangeRequest request, long maxCost, out FoundRange found)
    {
        var revision = request.Revision <= 0 ? Current : request.Revision;
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var count = IndexReader.Count(Root, range, revision);
        var limit = request.Limit > 0 ? request.Limit : long.MaxValue;
        found = new([], More: false, count);
        if (HasFilters(request) || IsSorted(request))
        {
            var selected = new SelectedRows(request, this, revision, limit, maxCost);
            IndexReader.Walk(Root, range, revision, descending: false, ref selected);
            if (selected.Error == StoreError.None)
                found = new(selected.InOrder(), More: selected.Matched > limit, count);
            return selected.Error;
        }
        if (Math.Min(limit, count) > maxCost / ResponseCost.Row)
            return StoreError.ResponseTooLarge;
        var rows = new PlainRows(revision, Math.Min(limit, count));
        IndexReader.Walk(Root, range, revision, descending: IsKeyDescending(request), ref rows);
        found = new(rows.Found, More: count > limit, count);
        return StoreError.None;
    }

    /// <summary>Returns the first rows of a range at a revision, in key order.</summary>
    public List<FoundRow> Page(KeyRange range, long revision, int maxRows)
    {
        var rows = new PlainRows(revision, Math.Min(maxRows, IndexReader.CountEntries(Root, range)));
        IndexReader.Walk(Root, range, revision, descending: false, ref rows);
        return rows.Found;
    }

    /// <summary>
    /// Returns the live keys of a range in order. These are the keys that a deletion of the range would remove.
    /// </summary>
    public List<KeyEntry> LiveEntries(KeyRange range)
    {
        var visitor = new LiveEntriesVisitor([]);
        IndexReader.Walk(Root, range, Current, descending: false, ref visitor);
        return visitor.Found;
    }

    RangeResult Failed(StoreError error) => new(error, new(Current), [], More: false, 0);

    RangeResult? Single(RangeRequest request, ReadOnlySpan<byte> key, long revision, long maxCost)
    {
        if (IndexReader.Find(Root, key) is not { } entry || !entry.TryAt(revision, out var id))
            return new(StoreError.None, new(Current), [], More: false, 0);
        if (request.CountOnly)
            return new(StoreError.None, new(Current), [], More: false, 1);
        if (Encoded(entry.Found(id), request.KeysOnly) is not { } keyValue)
            return null;
        return ResponseCost.ForRow(keyValue.Length) > maxCost
            ? Failed(StoreError.ResponseTooLarge)
            : new(StoreError.None, new(Current), [keyValue], More: false, 1);
    }

    RangeResult? Result(RangeRequest request, FoundRange found, long maxCost)
    {
        var keyValues = new ReadOnlyMemory<byte>[found.Rows.Count];
        var cost = 0L;
        for (var i = 0; i < keyValues.Length; i++)
        {
            if (Encoded(found.Rows[i], request.KeysOnly) is not { } keyValue)
                return null;
            if ((cost += ResponseCost.ForRow(keyValue.Length)) > maxCost)
                return Failed(StoreError.ResponseTooLarge);
            keyValues[i] = keyValue;
        }
        return new(StoreError.None, new(Current), keyValues, found.More, found.Count);
    }

    /// <summary>Returns the encoded KeyValue of a row, or <c>null</c> if compaction has deleted the row.</summary>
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

    /// <summary>Returns the length of the <see cref="Encoded"/> result for the key's latest change.</summary>
    public static int EncodedSize(in KeyEntry entry, bool keysOnly) =>
        KeyValueCodec.SizeOf(
            entry.KeyBytes,
            entry.Change.Create,
            entry.Main,
            entry.Change.Version,
            keysOnly ? 0 : entry.Change.ValueBytes,
            entry.Change.Lease
        );

    internal ReadOnlyMemory<byte>? Load(FoundRow found) => Rows.Load(found.Id, found.IsNewest);

    /// <summary>
    /// Loads a row that is known to exist. Use this method only for a pinned view or the writer, whose rows cannot be
    /// deleted by compaction.
    /// </summary>
    internal ReadOnlyMemory<byte> LoadPinned(FoundRow found)
    {
        var row = Load(found);
        Invariant.Require(row is not null);
        return row.Value;
    }

    public static bool HasFilters(RangeRequest request) =>
        (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0;

    public static bool PassesFilters(RangeRequest request, long mod, long create) =>
        (request.MaxModRevision == 0 || mod <= request.MaxModRevision)
        && (request.MinModRevision == 0 || mod >= request.MinModRevision)
        && (request.MaxCreateRevision == 0 || create <= request.MaxCreateRevision)
        && (request.MinCreateRevision == 0 || create >= request.MinCreateRevision);

    /// <summary>Returns whether a row of a pinned view passes the filters. It is loaded only if necessary.</summary>
    public bool PassesFilters(RangeRequest request, in KeyEntry entry, RowId id)
    {
        var needsRow = id != entry.Id && (request.MinCreateRevision | request.MaxCreateRevision) != 0;
        var create = needsRow ? Row.Fields(LoadPinned(entry.Found(id)).Span).Create : entry.Change.Create;
        return PassesFilters(request, id.Main.Value, create);
    }

    /// <summary>Returns whether the request returns rows in ascending key order without filters.</summary>
    public static bool IsPlain(RangeRequest request) =>
        !request.CountOnly && !HasFilters(request) && !IsSorted(request) && !IsKeyDescending(request);

    /// <summary>Returns whether the request requires sorting. The index already provides key order.</summary>
    static bool IsSorted(RangeRequest request) => request.SortTarget != SortTarget.Key;

    public static bool IsKeyDescending(RangeRequest request) =>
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

/// <summary>The rows that match a range request.</summary>
/// <param name="More">Whether more rows exist beyond the limit.</param>
/// <param name="Count">The number of keys in the range, regardless of the limit and filters.</param>
readonly record struct FoundRange(List<FoundRow> Rows, bool More, long Count);
