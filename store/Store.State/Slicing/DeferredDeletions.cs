using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Writes;

namespace Store.State.Slicing;

/// <summary>
/// Runs the operations of a command whose range deletions are left to slices. Each one only counts its keys, in O(log
/// n) time, and reserves their sub revisions. The resulting rows and responses are the same as without slices.
/// </summary>
/// <param name="puts">
/// The puts of the transaction. etcd's validation lets a put overlap a deletion that has no upper bound. Such a key is
/// deleted immediately, so that its changes stay in order.
/// </param>
sealed class DeferredDeletions(MvccStore store, KeyValueWriter writer, IEnumerable<PutRequest> puts) : ITxnOperations
{
    /// <summary>The key visits for splitting a deletion around an overlapping write.</summary>
    const long SplitVisits = 100;

    /// <summary>The key visits for hiding a deferred range from a read.</summary>
    const long HideVisits = 4_000;

    readonly HashSet<KeySpan> putKeys = [.. puts.Select(put => KeySpan.Of(put.Key, ByteString.Empty))];
    readonly List<KeySpan> deferred = [];

    /// <summary>
    /// The previous values of each deletion in key order, split into the parts that are filled separately.
    /// </summary>
    readonly List<(DeleteRangeResponse Whole, DeleteRangeResponse Part)> parts = [];

    /// <summary>The disjoint ranges that the slices must delete, in order.</summary>
    public List<SlicedRange> Ranges { get; } = [];

    /// <summary>For each of the <see cref="Ranges"/>, the receiver of its previous values, if requested.</summary>
    public List<DeleteRangeResponse?> Receivers { get; } = [];

    /// <summary>Returns the additional <see cref="CommandCost.KeyVisits"/> of operations that overlap.</summary>
    public static long KeyVisitsOf(TxnPlan plan)
    {
        var ranges = plan.Deletions.Where(delete => !delete.RangeEnd.IsEmpty);
        var deleted = ranges.Select(delete => KeySpan.Of(delete.Key, delete.RangeEnd)).ToList();
        var writes = deleted.Concat(plan.Puts.Select(put => KeySpan.Of(put.Key, ByteString.Empty))).ToList();
        var reads = plan.Reads.Select(read => KeySpan.Of(read.Key, read.RangeEnd));
        var overlapping = deleted
            .Select(keys => (Keys: keys, Weight: SplitVisits))
            .Concat(
                reads.Where(keys => deleted.Exists(keys.Overlaps)).Select(keys => (Keys: keys, Weight: HideVisits))
            );
        var visits = (long)plan.Deletions.Count * plan.Puts.Count;
        foreach (var (keys, weight) in overlapping.TakeWhile(_ => visits <= CommandCost.MaxKeyVisits))
            visits += writes.Count + weight * writes.Count(keys.Overlaps);
        return visits;
    }

    public PutResponse Put(PutRequest request) => writer.Put(request);

    public RangeResponse Range(RangeRequest request) =>
        writer.Range(request, request.Revision > 0 ? store.Reader : WithoutDeferredKeys(request));

    public DeleteRangeResponse DeleteRange(DeleteRangeRequest request)
    {
        var keys = KeySpan.Of(request.Key, request.RangeEnd);
        if (request.RangeEnd.IsEmpty && !deferred.Exists(keys.Overlaps))
            return writer.DeleteRange(request);
        var response = new DeleteRangeResponse();
        KeySpan? rest = keys;
        var holes = putKeys.Concat(deferred).Where(keys.Overlaps);
        foreach (var hole in holes.OrderBy(span => span.From, KeySpan.KeyOrder).ToList())
        {
            if (rest is not { } span || !span.Overlaps(hole.Range))
                continue;
            Defer(span with { To = hole.From }, request.PrevKv, response);
            if (putKeys.Contains(hole))
                Add(response, writer.DeleteRange(new() { Key = hole.From, PrevKv = request.PrevKv }));
            rest = hole.To is { } end ? span with { From = end } : null;
        }
        if (rest is { } last)
            Defer(last, request.PrevKv, response);
        response.Header = Responses.Header(store.Reader.Current);
        return response;
    }

    /// <summary>Adds the previous values to the responses after the last slice.</summary>
    public void CompleteResponses()
    {
        foreach (var (whole, part) in parts)
            whole.PrevKvs.AddRange(part.PrevKvs);
    }

    void Defer(KeySpan span, bool withPrevious, DeleteRangeResponse response)
    {
        // As a range end, a single zero byte would mean that there is no upper bound.
        if (span.To is { } end && KeySpan.KeyOrder.Compare(span.From, end) >= 0)
            return;
        var part = new DeleteRangeResponse
        {
            Deleted = IndexReader.Count(store.Reader.Root, span.Range, store.Reader.Current),
        };
        if (part.Deleted == 0)
            return;
        Ranges.Add(
            new()
            {
                Key = span.From,
                RangeEnd = span.RangeEnd,
                NextSub = store.Reserve((int)part.Deleted),
            }
        );
        Receivers.Add(withPrevious ? part : null);
        deferred.Add(span);
        Add(response, part);
    }

    void Add(DeleteRangeResponse whole, DeleteRangeResponse part)
    {
        whole.Deleted += part.Deleted;
        parts.Add((whole, part));
    }

    RangeReader WithoutDeferredKeys(RangeRequest request)
    {
        var hidden = deferred.Where(KeySpan.Of(request.Key, request.RangeEnd).Overlaps);
        var root = store.Reader.Root with { Hidden = [.. hidden.OrderBy(span => span.From, KeySpan.KeyOrder)] };
        return store.Reader with { Root = root };
    }
}
