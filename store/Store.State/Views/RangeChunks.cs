using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Views;

/// <summary>One message of a RangeStream.</summary>
/// <param name="IsLast">
/// Whether this is the last chunk. Only the last chunk carries the header, <paramref name="More"/> and
/// <paramref name="Count"/>.
/// </param>
/// <param name="Count">The number of keys in the whole range, as reported by a unary Range.</param>
public sealed record RangeChunk(RangeRows Rows, bool IsLast, bool More, long Count);

/// <summary>
/// Splits a range into RangeStream chunks using etcd's rules. The first chunk has ten keys. If a chunk is smaller than
/// half the target size, the key limit is doubled. If a chunk is larger than twice the target size, the key limit is
/// halved. All chunks are read at the same revision, and together they equal the unary response.
/// </summary>
/// <remarks>
/// There are two differences from etcd. First, a request with a sort target but no sort order is sorted in ascending
/// order across all chunks. etcd 3.7 sorts each chunk separately in that case, which duplicates some keys and drops
/// others. Second, a chunk ends as soon as it exceeds twice the target size. Otherwise, thousands of small keys
/// followed by large keys could produce a chunk of several gigabytes.
/// </remarks>
public sealed class RangeChunks
{
    const long FirstLimit = 10;

    readonly RangePages pages;
    readonly RowLoader loader;
    readonly bool countOnly;
    readonly long targetBytes;
    long limit = FirstLimit;
    long remaining;
    long sent;
    bool ended;

    RangeChunks(RangePages pages, RowLoader loader, RangeRequest request, long targetBytes)
    {
        this.pages = pages;
        this.loader = loader;
        this.targetBytes = targetBytes;
        countOnly = request.CountOnly;
        remaining = request.Limit > 0 ? request.Limit : long.MaxValue;
    }

    /// <summary>
    /// Validates a request without reading the state. Can return <c>KeyNotProvided</c>, <c>InvalidSortOption</c>,
    /// <c>StreamSorted</c> or <c>StreamFiltered</c>.
    /// </summary>
    public static StoreError Check(RangeRequest request)
    {
        if (RequestValidation.CheckRange(request) is not StoreError.None and var error)
            return error;
        var isSorted =
            request.SortOrder != SortOrder.None
            && (request.SortOrder, request.SortTarget) != (SortOrder.Ascend, SortTarget.Key);
        if (isSorted)
            return StoreError.StreamSorted;
        return RangeReader.HasFilters(request) ? StoreError.StreamFiltered : StoreError.None;
    }

    /// <summary>
    /// Starts reading a range that has passed <see cref="Check"/>. The view must stay pinned while the chunks are read.
    /// Can return <c>Compacted</c>, <c>FutureRevision</c>, or <see cref="StoreError.ResponseTooLarge"/> if sorting
    /// needs more than <paramref name="maxCost"/> bytes.
    /// </summary>
    /// <param name="targetBytes">The target chunk size, which is the maximum request size.</param>
    public static StoreError Begin(
        PinnedView view,
        RangeRequest request,
        long targetBytes,
        long maxCost,
        out RangeChunks? chunks,
        Keyspace? keyspace = null
    )
    {
        chunks = null;
        var error = view.Reader.Check(request);
        if (error != StoreError.None)
            return error;
        RangePages? pages = RequestValidation.IsInKeyOrder(request)
            ? new PagesByKey(view.Reader, request)
            : SortedPages.TryCreate(view.Reader, request, maxCost);
        if (pages is null)
            return StoreError.ResponseTooLarge;
        chunks = new(
            pages,
            new RowLoader(view.Reader, keyspace ?? Keyspace.Whole, request.KeysOnly),
            request,
            targetBytes
        );
        return StoreError.None;
    }

    /// <summary>Returns the next chunk, or <c>null</c> after the last chunk.</summary>
    public RangeChunk? Next()
    {
        if (ended)
            return null;
        if (countOnly)
        {
            ended = true;
            return new(new RangeRows(pages, loader, rows: 0), IsLast: true, More: false, pages.RemainingCount);
        }
        var start = pages.Copy();
        var rows = pages.Next(Math.Min(limit, remaining), 2 * targetBytes, loader.SizeOf, out var bytes).Length;
        sent += rows;
        remaining -= rows;
        ended = !pages.More || remaining == 0;
        limit = NextLimit(bytes);
        return new(
            new RangeRows(start, loader, rows) { KeyValueBytes = bytes },
            ended,
            pages.More,
            ended ? sent + pages.RemainingCount : 0
        );
    }

    long NextLimit(long bytes) =>
        bytes < targetBytes / 2 ? limit * 2
        : bytes > targetBytes * 2 ? Math.Max(limit / 2, 1)
        : limit;
}
