using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Time;
using Store.State.Views;

namespace Store.State.History;

/// <summary>The reasons why a point in time cannot be resolved to a readable revision.</summary>
public enum ResolveError
{
    None,

    /// <summary>The requested point in time is earlier than <see cref="HistoryReader.Oldest"/>.</summary>
    TooOld,

    /// <summary>The requested point in time is in the future.</summary>
    InTheFuture,

    /// <summary>
    /// The requested point in time matches several revisions, because a clock was wrong at that time. See
    /// <see cref="HistoryReader.Candidates"/>.
    /// </summary>
    Ambiguous,
}

/// <summary>
/// Reads changes and their timestamps from one view. Results are read lazily, so the view must stay pinned while they
/// are enumerated.
/// </summary>
/// <param name="nowMs">The current time in Unix milliseconds.</param>
/// <param name="pageBytes">
/// The maximum size of the rows kept in memory. Each page is read in revision order and returned in key order.
/// </param>
public sealed class HistoryReader(PinnedView view, long nowMs, int pageBytes = HistoryReader.MaxPageBytes)
{
    public const int MaxPageBytes = 32 << 20;

    const int PageKeys = 256,
        MaxPageKeys = 128 << 10;

    readonly RevisionTimeCache times = new(view.RevisionTimes, view.View.HistoryFloors.Lowest, nowMs);

    RangeReader Reader => view.RetainedReader;

    /// <summary>
    /// The readable history. The caller must read only the key range for which the scope was created. The default
    /// scope is valid for all keys and includes retained history.
    /// </summary>
    public HistoryScope Scope { get; init; } = new(view.View.HistoryFloors.Highest, view.View.HistoryFloors.Highest, 0);

    /// <summary>The clock reading that supplied the current time.</summary>
    public ClockReading Clock { get; init; } = new(nowMs);

    /// <summary>The oldest revision that can be read.</summary>
    public ResolvedRevision Oldest
    {
        get
        {
            var revision = Math.Max(Scope.Horizon, Revision.Initial.Value);
            return new()
            {
                Revision = revision,
                TimeMs = view.RevisionTimes.From(new(revision))?.TimeMs ?? nowMs,
                Source = Source.Store,
            };
        }
    }

    /// <summary>The last revision that has no time, because it was copied from elsewhere, or 0.</summary>
    public long LastUndated =>
        view.RevisionTimes.From(Revision.None) switch
        {
            null => Reader.Current,
            { IsFirst: true } first => first.Revision.Value,
            _ => 0,
        };

    public ResolvedRevision Newest => Resolved(new(Reader.Current));

    /// <summary>
    /// Resolves a point in time to a revision. A <c>null</c> point selects the current revision. A point before the
    /// creation of the caller's tenant selects that creation.
    /// </summary>
    public ResolveError Find(PointInTime? point, out ResolvedRevision found)
    {
        var problem = Find(point, out Revision revision);
        found = problem == ResolveError.None ? Resolved(revision) : new();
        return problem;
    }

    /// <summary>Returns whether the point in time is below the horizon but has not been deleted yet.</summary>
    public bool IsRetained(PointInTime? point) =>
        Find(point, out Revision revision) == ResolveError.TooOld && revision.Value >= Math.Max(Scope.Floor, 1);

    /// <summary>Returns the differences between two uncompacted revisions, in key order.</summary>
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
                if (ToChange(page[i], before[i], after[i], keysOnly) is { } change)
                    yield return change;
                before[i] = null;
                after[i] = null;
            }
        }
    }

    /// <summary>
    /// Estimates how many keys fit in the next page, based on the previous page. Rows that do not fit must be looked up
    /// individually.
    /// </summary>
    static int NextSize(int size, long bytes, long maxBytes)
    {
        var fitting = maxBytes * 3 / 4 * size / Math.Max(1, bytes);
        return (int)Math.Clamp(fitting, PageKeys, Math.Min(4 * size, MaxPageKeys));
    }

    static long BytesOf(ReadOnlyMemory<byte>?[] rows) => rows.Sum(row => row?.Length ?? 0L);

    ReadOnlyMemory<byte>?[] Rows(List<ChangedKey> keys, Func<ChangedKey, RowId> idOf) =>
        view.ReadRows([.. keys.Select(idOf)], pageBytes / 2);

    /// <summary>
    /// Counts the keys that differ, one page at a time. Only the index is read, so a key that was rewritten with the
    /// same value counts as changed.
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

    /// <summary>Returns the key-value pairs at an uncompacted revision, in key order.</summary>
    public IEnumerable<KeyValue> KeyValuesAt(ByteString key, ByteString rangeEnd, Revision at)
    {
        var next = key.Memory;
        for (var size = PageKeys; ; )
        {
            var page = Reader.Page(new(next.Span, rangeEnd.Span), at.Value, size);
            var rows = view.ReadRows([.. page.Select(found => found.Id)], pageBytes);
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

    /// <summary>Returns the changes to a range, newest first.</summary>
    public IEnumerable<Change> Changes(ChangeQuery query, out int count, out bool more)
    {
        var found = RecentChangeFinder.Find(Reader, query, Scope);
        count = found.Changes.Count;
        more = found.More;
        return Read(found.Changes, query.KeysOnly);
    }

    IEnumerable<Change> Read(IEnumerable<FoundRow> changes, bool keysOnly)
    {
        foreach (var chunk in changes.Chunk(PageKeys))
        {
            var rows = view.ReadRows([.. chunk.Select(found => found.Id)], pageBytes / 2);
            var before = view.ReadRows(
                [.. rows.Select(row => row is { } known ? Row.Superseded(known.Span) : RowId.None)],
                pageBytes / 2
            );
            for (var i = 0; i < chunk.Length; i++)
                yield return ToChange(chunk[i], rows[i], before[i], keysOnly);
        }
    }

    /// <summary>
    /// Returns the keys in a range that a revision changed, in order. Keys that were created and deleted within that
    /// revision are omitted.
    /// </summary>
    public IEnumerable<ByteString> KeysChangedAt(ByteString from, ByteString rangeEnd, Revision revision)
    {
        var keys = new ChangedKeyScanner(Reader, from.Memory, rangeEnd.Memory, revision.Value - 1, revision.Value);
        while (keys.Next(PageKeys) is { Count: > 0 } page)
            foreach (var key in page)
                yield return UnsafeByteOperations.UnsafeWrap(key.Entry.Key);
    }

    /// <summary>
    /// Returns the changes that a restore would make. The totals in <paramref name="plan"/> are complete only after the
    /// result has been enumerated.
    /// </summary>
    public IEnumerable<Change> Changes(KeyUndoPlan plan)
    {
        while (plan.Next(PageKeys) is { } page)
            foreach (var (key, kind) in page)
                yield return new()
                {
                    Kind = kind,
                    Key = UnsafeByteOperations.UnsafeWrap(key.Entry.Key),
                    Position = PositionOf(key.After),
                    TimeMs = times.TimeOf(key.After.Main),
                    Before = key.Exists ? Responses.KeyValueOf(Reader.LoadPinned(key.Entry.Found(key.After))) : null,
                    After =
                        kind != ChangeKind.Deleted
                            ? Responses.KeyValueOf(Reader.LoadPinned(key.Entry.Found(key.Before)))
                            : null,
                };
    }

    /// <summary>
    /// Returns the latest writes of the keys that a restore leaves unchanged. The plan must have been enumerated first.
    /// </summary>
    public IEnumerable<Change> Kept(KeyUndoPlan plan) =>
        plan.Kept.Select(kept => LastWrite(kept.Kind, UnsafeByteOperations.UnsafeWrap(kept.Key.Entry.Key)));

    /// <summary>Describes the latest write or deletion of a key, without its value.</summary>
    public Change LastWrite(ChangeKind kind, ByteString key) => Describe(kind, key, null, null, new(Reader.Current));

    /// <summary>
    /// Describes a change that was found by comparing two states. The result includes the position and time of the
    /// key's last change at or before the <paramref name="at"/> revision, if this view contains that change.
    /// </summary>
    public Change Describe(ChangeKind kind, ByteString key, KeyValue? before, KeyValue? after, Revision at)
    {
        var id = RowId.None;
        _ = IndexReader.Find(Reader.Root, key.Span)?.TryAt(at.Value, out id);
        return new()
        {
            Kind = kind,
            Key = key,
            Position = id.IsNone ? null : PositionOf(id),
            TimeMs = id.IsNone ? 0 : times.TimeOf(id.Main),
            Before = before,
            After = after,
        };
    }

    /// <summary>Returns the current value of a key, or <c>null</c> if the key does not exist.</summary>
    public KeyValue? Current(ByteString key) =>
        KeyValuesAt(key, ByteString.Empty, new(Reader.Current)).FirstOrDefault();

    /// <summary>
    /// Returns the first keys of a range that changed after a revision, including deleted keys. The result may also
    /// contain unchanged keys.
    /// </summary>
    public List<KeyHistory> Histories(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, long after, int maxKeys)
    {
        List<KeyHistory> found = [];
        var collector = new KeyHistory.Collector(found, maxKeys);
        IndexReader.WalkChanged(Reader.Root, new(key, rangeEnd), after, ref collector);
        return found;
    }

    /// <summary>Reads the result of one change, or returns <c>null</c> if it does not exist or is compacted.</summary>
    public KeyValue? Read(in KeyHistory history, int index) =>
        index >= 0 && Reader.Rows.Load(history.IdAt(index)) is { } row ? Responses.KeyValueOf(row) : null;

    /// <summary>Returns the time of a revision in Unix milliseconds, or zero if it is unknown.</summary>
    public long TimeOf(long revision) => times.TimeOf(new(revision));

    /// <summary>Creates the plan for a restore to an uncompacted revision.</summary>
    public KeyUndoPlan Plan(Protocol.Replicated.Restore restore) => new(Reader, restore);

    ResolveError Find(PointInTime? point, out Revision revision)
    {
        revision = new(Reader.Current);
        switch (point?.PointCase ?? PointInTime.PointOneofCase.None)
        {
            case PointInTime.PointOneofCase.None:
                return ResolveError.None;
            case PointInTime.PointOneofCase.Revision:
                revision = new(point!.Revision < 0 ? point.Revision : Math.Max(point.Revision, Scope.Created));
                return revision.Value > Reader.Current ? ResolveError.InTheFuture
                    : revision.Value < Math.Max(Scope.Horizon, 0) ? ResolveError.TooOld
                    : ResolveError.None;
            default:
                if (Candidates(point!) is not [var only] || only.First != only.Last)
                    return ResolveError.Ambiguous;
                if (only.First == RevisionTimeReader.Future)
                    return ResolveError.InTheFuture;
                revision = new(only.First);
                return revision.Value < Math.Max(Scope.Horizon, 1) ? ResolveError.TooOld : ResolveError.None;
        }
    }

    /// <summary>
    /// Returns the revisions that match an absolute or relative time. Revision 0 represents any time before the oldest
    /// timestamp.
    /// </summary>
    public IReadOnlyList<PositionRange> Candidates(PointInTime point)
    {
        var isAge = point.PointCase == PointInTime.PointOneofCase.AgeMs;
        var timeMs = isAge ? nowMs - point.AgeMs : point.TimeMs;
        if (isAge && point.AgeMs == 0)
            return [PositionRange.Single(Reader.Current)];
        // If the first timestamp belongs to the initial revision, the store was empty at all earlier times.
        var oldest = view.RevisionTimes.From(Revision.None)?.Revision == Revision.Initial ? Revision.Initial.Value : 0;
        oldest = Math.Max(oldest, Scope.Created);
        return
        [
            .. view
                .RevisionTimes.At(timeMs, isAge, new(Reader.Current), Clock)
                .Select(range => new PositionRange(Math.Max(oldest, range.First), Math.Max(oldest, range.Last)))
                .Distinct(),
        ];
    }

    ResolvedRevision Resolved(Revision revision) =>
        new()
        {
            Revision = revision.Value,
            TimeMs = times.TimeOf(revision),
            Source = Source.Store,
        };

    /// <summary>
    /// Encodes the change of a key, or returns <c>null</c> if the key was rewritten with the same value.
    /// </summary>
    /// <param name="rowBefore">The earlier row, if it has already been read.</param>
    /// <param name="rowAfter">The later row, if it has already been read.</param>
    EncodedChange? ToChange(
        ChangedKey key,
        ReadOnlyMemory<byte>? rowBefore,
        ReadOnlyMemory<byte>? rowAfter,
        bool keysOnly
    )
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
        return new(key.After, times.TimeOf(key.After.Main), before, after);
    }

    /// <summary>Builds the change that a row represents.</summary>
    /// <param name="knownRow">The row, if it has already been read.</param>
    /// <param name="knownBefore">The key's previous row, if it has already been read.</param>
    Change ToChange(FoundRow found, ReadOnlyMemory<byte>? knownRow, ReadOnlyMemory<byte>? knownBefore, bool keysOnly)
    {
        var row = knownRow ?? Reader.LoadPinned(found);
        var isDeleted = Row.IsTombstone(row.Span);
        var fields = Row.Fields(row.Span);
        var superseded = Row.Superseded(row.Span);
        // Compacted rows may still exist on this member but not on others, so they are never returned.
        var before =
            found.Id.Main.Value > Scope.Horizon && !superseded.IsNone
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
            TimeMs = times.TimeOf(found.Id.Main),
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
