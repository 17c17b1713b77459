using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;

namespace Store.State;

/// <summary>Why a point in time does not resolve to a readable revision.</summary>
public enum ResolveError
{
    None,

    /// <summary>Before <see cref="HistoryReader.Oldest"/>.</summary>
    TooOld,

    /// <summary>Nothing has been written then, yet.</summary>
    InTheFuture,

    /// <summary>A clock was wrong around that time: see <see cref="HistoryReader.Candidates"/>.</summary>
    Ambiguous,
}

/// <summary>
/// Reads changes and their times from one view. Results are read lazily, so the view must stay pinned while they are
/// enumerated. At most <paramref name="pageBytes"/> of rows are in memory.
/// </summary>
/// <param name="nowMs">Milliseconds since 1970.</param>
/// <param name="pageBytes">Of rows that are read together in the order of their revisions, and returned in the order of
/// their keys.</param>
public sealed class HistoryReader(PinnedView view, long nowMs, int pageBytes = HistoryReader.PageBytesMax)
{
    public const int PageBytesMax = 32 << 20;

    const int PageKeys = 256,
        PageKeysMax = 128 << 10;

    readonly RevisionTimeCache times = new(view.Times, view.View.Compacted.Value, nowMs);

    RangeReader Reader => view.Reader;

    /// <summary>The reading that the current time was taken from.</summary>
    public ClockReading Clock { get; init; } = new(nowMs);

    /// <summary>The oldest revision that can be read.</summary>
    public ResolvedRevision Oldest
    {
        get
        {
            var revision = Math.Max(Reader.Compacted, Revision.Initial.Value);
            return new()
            {
                Revision = revision,
                TimeMs = view.Times.From(new(revision))?.TimeMs ?? nowMs,
                Source = Source.Store,
            };
        }
    }

    public ResolvedRevision Newest => Resolved(new(Reader.Current));

    /// <summary>Resolves a point in time; null is the current revision.</summary>
    public ResolveError Find(PointInTime? point, out ResolvedRevision found)
    {
        var problem = Find(point, out Revision revision);
        found = problem == ResolveError.None ? Resolved(revision) : new();
        return problem;
    }

    /// <summary>What differs between two revisions, neither of which is compacted, in the order of keys.</summary>
    public IEnumerable<EncodedChange> Difference(
        ByteString key,
        ByteString rangeEnd,
        Revision from,
        Revision to,
        bool keysOnly
    )
    {
        var keys = new ChangedKeyScanner(Reader, key.Memory, rangeEnd.Memory, from.Value, to.Value);
        var size = PageKeys;
        while (keys.Next(size) is { Count: > 0 } page)
        {
            var before = Rows(page, static key => key.Existed ? key.Before : RowId.None);
            var after = Rows(page, static key => key.Exists ? key.After : RowId.None);
            size = NextSize(size, Math.Max(BytesOf(before), BytesOf(after)), pageBytes / 2);
            for (var i = 0; i < page.Count; i++)
            {
                if (Of(page[i], before[i], after[i], keysOnly) is { } change)
                    yield return change;
                (before[i], after[i]) = (null, null);
            }
        }
    }

    /// <summary>As many keys as have room together, by what those before took: rows that are left out are looked for
    /// one by one.</summary>
    static int NextSize(int size, long bytes, long bytesMax)
    {
        var fitting = bytesMax * 3 / 4 * size / Math.Max(1, bytes);
        return (int)Math.Clamp(fitting, PageKeys, Math.Min(4 * size, PageKeysMax));
    }

    static long BytesOf(ReadOnlyMemory<byte>?[] rows) => rows.Sum(row => row?.Length ?? 0L);

    ReadOnlyMemory<byte>?[] Rows(List<ChangedKey> keys, Func<ChangedKey, RowId> idOf) =>
        view.RowsOf([.. keys.Select(idOf)], pageBytes / 2);

    /// <summary>
    /// How many keys differ, page by page. Only the index is looked at: a key counts as changed that was written again
    /// with the same value.
    /// </summary>
    public IEnumerable<DifferenceTotals> Count(ByteString key, ByteString rangeEnd, Revision from, Revision to)
    {
        const int pageKeys = 10_000;
        var keys = new ChangedKeyScanner(Reader, key.Memory, rangeEnd.Memory, from.Value, to.Value);
        while (keys.Next(pageKeys) is { Count: > 0 } page)
            yield return new()
            {
                Created = page.Count(key => !key.Existed),
                Changed = page.Count(key => key is { Existed: true, Exists: true }),
                Deleted = page.Count(key => !key.Exists),
            };
    }

    /// <summary>What is there at a revision that is not compacted, in the order of keys.</summary>
    public IEnumerable<KeyValue> Content(ByteString key, ByteString rangeEnd, Revision at)
    {
        var next = key.Memory;
        for (var size = PageKeys; ; )
        {
            var page = Reader.Page(new(next.Span, rangeEnd.Span), at.Value, size);
            var rows = view.RowsOf([.. page.Select(found => found.Id)], pageBytes);
            var bytes = BytesOf(rows);
            for (var i = 0; i < page.Count; i++)
            {
                yield return Responses.KeyValueOf(rows[i] ?? Reader.LoadPinned(page[i]));
                rows[i] = null;
            }
            if (page.Count < size || rangeEnd.IsEmpty)
                yield break;
            next = (byte[])[.. page[^1].Entry.Key, 0];
            size = NextSize(size, bytes, pageBytes);
        }
    }

    /// <summary>What was written to a range, newest first.</summary>
    public IEnumerable<Change> Changes(ChangeQuery query, out int count, out bool more)
    {
        var found = RecentChangeFinder.Find(Reader, query);
        (count, more) = (found.Changes.Count, found.More);
        return Read(found.Changes, query.KeysOnly);
    }

    IEnumerable<Change> Read(IEnumerable<FoundRow> changes, bool keysOnly)
    {
        foreach (var some in changes.Chunk(PageKeys))
        {
            var rows = view.RowsOf([.. some.Select(found => found.Id)], pageBytes / 2);
            var before = view.RowsOf(
                [.. rows.Select(row => row is { } known ? Row.Superseded(known.Span) : RowId.None)],
                pageBytes / 2
            );
            for (var i = 0; i < some.Length; i++)
                yield return Of(some[i], rows[i], before[i], keysOnly);
        }
    }

    /// <summary>What a revision has changed, in order, without keys that were neither there before nor
    /// after.</summary>
    public IEnumerable<ByteString> KeysOf(Revision revision)
    {
        var keys = new ChangedKeyScanner(Reader, new byte[1], new byte[1], revision.Value - 1, revision.Value);
        while (keys.Next(PageKeys) is { Count: > 0 } page)
            foreach (var key in page)
                yield return UnsafeByteOperations.UnsafeWrap(key.Entry.Key);
    }

    /// <summary>What a restore does, key by key; <paramref name="plan"/> has the sums when all are read.</summary>
    public IEnumerable<Change> Changes(RestorePlan plan)
    {
        while (plan.Next(PageKeys) is { } page)
            foreach (var (key, kind) in page)
                yield return new()
                {
                    Kind = kind,
                    Key = UnsafeByteOperations.UnsafeWrap(key.Entry.Key),
                    Position = PositionOf(key.After),
                    TimeMs = times.Of(key.After.Main),
                    Before = key.Exists ? Responses.KeyValueOf(Reader.LoadPinned(key.Entry.Found(key.After))) : null,
                    After =
                        kind != ChangeKind.Deleted
                            ? Responses.KeyValueOf(Reader.LoadPinned(key.Entry.Found(key.Before)))
                            : null,
                };
    }

    /// <summary>The newest writes of keys that a restore leaves as they are, when its plan has been read.</summary>
    public IEnumerable<Change> Kept(RestorePlan plan) =>
        plan.Kept.Select(kept => LastWrite(kept.Kind, UnsafeByteOperations.UnsafeWrap(kept.Key.Entry.Key)));

    /// <summary>When a key was written or deleted last, without its value.</summary>
    public Change LastWrite(ChangeKind kind, ByteString key) => Describe(kind, key, null, null, new(Reader.Current));

    /// <summary>A change that was found by comparing states, as of a revision: with its position and time, as far as
    /// they are known here.</summary>
    public Change Describe(ChangeKind kind, ByteString key, KeyValue? before, KeyValue? after, Revision at)
    {
        var id = RowId.None;
        _ = IndexReader.Find(Reader.Root, key.Span)?.TryAt(at.Value, out id);
        return new()
        {
            Kind = kind,
            Key = key,
            Position = id.IsNone ? null : PositionOf(id),
            TimeMs = id.IsNone ? 0 : times.Of(id.Main),
            Before = before,
            After = after,
        };
    }

    /// <summary>What the newest revision has there; null for nothing.</summary>
    public KeyValue? Current(ByteString key) => Content(key, ByteString.Empty, new(Reader.Current)).FirstOrDefault();

    /// <summary>Of a restore to a revision that is not compacted.</summary>
    public RestorePlan Plan(Protocol.Replicated.Restore restore) => new(Reader, restore);

    ResolveError Find(PointInTime? point, out Revision revision)
    {
        revision = new(Reader.Current);
        switch (point?.PointCase ?? PointInTime.PointOneofCase.None)
        {
            case PointInTime.PointOneofCase.None:
                return ResolveError.None;
            case PointInTime.PointOneofCase.Revision:
                revision = new(point!.Revision);
                return revision.Value > Reader.Current ? ResolveError.InTheFuture
                    : revision.Value < Math.Max(Reader.Compacted, 0) ? ResolveError.TooOld
                    : ResolveError.None;
            default:
                if (Candidates(point!) is not [var only] || only.First != only.Last)
                    return ResolveError.Ambiguous;
                if (only.First == RevisionTimeReader.Future)
                    return ResolveError.InTheFuture;
                revision = new(only.First);
                return revision.Value < Math.Max(Reader.Compacted, 1) ? ResolveError.TooOld : ResolveError.None;
        }
    }

    /// <summary>The revisions that a time or an age may stand for. Revision 0 is before the oldest known
    /// time.</summary>
    public IReadOnlyList<PositionRange> Candidates(PointInTime point)
    {
        var isAge = point.PointCase == PointInTime.PointOneofCase.AgeMs;
        var timeMs = isAge ? nowMs - point.AgeMs : point.TimeMs;
        if (isAge && point.AgeMs == 0)
            return [PositionRange.Of(Reader.Current)];
        // A store whose first time is that of its initial revision was empty before.
        var oldest = view.Times.From(Revision.None)?.Revision == Revision.Initial ? Revision.Initial.Value : 0;
        return
        [
            .. view
                .Times.At(timeMs, isAge, new(Reader.Current), Clock)
                .Select(range => new PositionRange(Math.Max(oldest, range.First), Math.Max(oldest, range.Last)))
                .Distinct(),
        ];
    }

    ResolvedRevision Resolved(Revision revision) =>
        new()
        {
            Revision = revision.Value,
            TimeMs = times.Of(revision),
            Source = Source.Store,
        };

    /// <summary>Null where the same value was written again.</summary>
    /// <param name="rowBefore">If it was read already, like <paramref name="rowAfter"/>.</param>
    EncodedChange? Of(ChangedKey key, ReadOnlyMemory<byte>? rowBefore, ReadOnlyMemory<byte>? rowAfter, bool keysOnly)
    {
        var before = key.Existed ? Row.KeyValue(rowBefore ?? Reader.LoadPinned(key.Entry.Found(key.Before))) : default;
        var after = key.Exists ? Row.KeyValue(rowAfter ?? Reader.LoadPinned(key.Entry.Found(key.After))) : default;
        if (
            key is { Existed: true, Exists: true }
            && KeyValueCodec.Read(before.Span).Value.SequenceEqual(KeyValueCodec.Read(after.Span).Value)
        )
            return null;
        if (keysOnly)
            (before, after) = (KeyValueCodec.WithoutValue(before.Span), KeyValueCodec.WithoutValue(after.Span));
        return new(key.After, times.Of(key.After.Main), before, after);
    }

    /// <param name="knownRow">If it was read already, like <paramref name="knownBefore"/>.</param>
    Change Of(FoundRow found, ReadOnlyMemory<byte>? knownRow, ReadOnlyMemory<byte>? knownBefore, bool keysOnly)
    {
        var row = knownRow ?? Reader.LoadPinned(found);
        var isDeleted = Row.IsTombstone(row.Span);
        var fields = Row.Fields(row.Span);
        var superseded = Row.Superseded(row.Span);
        // Of what compaction has passed, some rows may still be here and not on other members.
        var before =
            found.Id.Main.Value > Reader.Compacted && !superseded.IsNone
                ? knownBefore ?? Reader.Rows.Load(superseded)
                : default(ReadOnlyMemory<byte>?);
        return new()
        {
            Kind =
                isDeleted ? ChangeKind.Deleted
                : fields.Create == fields.Mod ? ChangeKind.Created
                : ChangeKind.Changed,
            Key = UnsafeByteOperations.UnsafeWrap(found.Entry.Key),
            Position = PositionOf(found.Id),
            TimeMs = times.Of(found.Id.Main),
            Before = before is { } known ? KeyValueOf(known, keysOnly) : null,
            After = isDeleted ? null : KeyValueOf(row, keysOnly),
        };
    }

    static Position PositionOf(RowId id) => new() { Revision = id.Main.Value, Number = id.Sub };

    static KeyValue KeyValueOf(ReadOnlyMemory<byte> row, bool keysOnly)
    {
        var keyValue = Responses.KeyValueOf(row);
        if (keysOnly)
            keyValue.Value = ByteString.Empty;
        return keyValue;
    }
}
