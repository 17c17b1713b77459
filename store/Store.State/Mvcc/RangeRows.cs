using Store.Protocol.Etcdserverpb;

namespace Store.State;

/// <summary>
/// The rows of a range whose size is known before they are read: so that an answer of any size is announced first, and
/// then written while it is read. Sizes of newest rows stand in the index; older ones are read for it once more.
/// </summary>
public abstract class RangeRows
{
    /// <summary>Keys are small: so many of them are looked up at a time, however small the values.</summary>
    protected const int PageRowsMax = 512;

    private protected RangeRows(RangeReader reader, long count, bool more, long keyValueBytes) =>
        (Revision, Count, More, KeyValueBytes) = (new(reader.Current), count, more, keyValueBytes);

    /// <summary>Of the store, for the header.</summary>
    public Revision Revision { get; }

    public long Count { get; }

    public bool More { get; }

    /// <summary>What all rows together take as fields of the answer.</summary>
    public long KeyValueBytes { get; }

    /// <summary>The next rows, a little more than so many bytes at most; none after the last.</summary>
    public abstract IReadOnlyList<ReadOnlyMemory<byte>> Next(long bytesMax);

    /// <summary>Reads and discards all rows of the range.</summary>
    /// <exception cref="EngineException">One of them is corrupt.</exception>
    public static void ReadThrough(PinnedView view, RangeRequest request, long costMax)
    {
        Begin(view, request, costMax, out var rows);
        while (rows?.Next(64 << 10) is { Count: > 0 }) { }
    }

    /// <summary>
    /// Compacted, FutureRevision; AnswerTooLarge for a sort by values that do not fit together into so many bytes. The
    /// view must stay pinned while rows are read.
    /// </summary>
    public static StoreError Begin(PinnedView view, RangeRequest request, long costMax, out RangeRows? rows)
    {
        rows = null;
        var error = view.Reader.Check(request.Revision);
        if (error != StoreError.None)
            return error;
        if (PlainRange.Fits(request))
            rows = PlainRange.Begin(view.Reader, request);
        else
            error = SortedRange.Begin(view.Reader, request, costMax, out rows);
        return error;
    }
}
