using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;

namespace Store.State.Views;

/// <summary>The result of a read-only transaction whose rows are read from a pinned view as they are sent.</summary>
/// <param name="Response">The response without its rows.</param>
/// <param name="Rows">The rows of each range response. The keys are compared by reference.</param>
public sealed record TxnRows(
    TxnResponse Response,
    IReadOnlyDictionary<IMessage, RangeRows> Rows,
    OperationCounts Operations
)
{
    /// <summary>
    /// The number of ranges that may contain the same key. A transaction thus costs no more than a few Range requests.
    /// </summary>
    public const int MaxOverlap = 4;

    /// <summary>Returns the ranges of all branches.</summary>
    public static IReadOnlyList<RangeRequest> RangesOf(TxnRequest request) => Footprint.Of(request).Reads;

    /// <summary>Returns a range that contains all keys that the transaction compares or reads.</summary>
    public static RangeRequest KeysOf(TxnRequest request)
    {
        var footprint = Footprint.Of(request);
        var keys = footprint
            .Reads.Select(read => KeySpan.Of(read.Key, read.RangeEnd))
            .Concat(footprint.Compares.Select(compare => KeySpan.Of(compare.Key, compare.RangeEnd)))
            .DefaultIfEmpty(KeySpan.All)
            .Aggregate(KeySpan.Enclosing);
        return new() { Key = keys.From, RangeEnd = keys.RangeEnd };
    }

    /// <summary>
    /// Starts reading a valid read-only transaction. Can return the errors of <see cref="RangeRows"/>, or
    /// <c>TransactionTooLong</c> if the comparisons take too long or the ranges overlap too often.
    /// </summary>
    /// <param name="maxCost">The memory for sorting all ranges, in bytes.</param>
    public static StoreError Begin(
        PinnedView view,
        TxnRequest request,
        long maxCost,
        Keyspace keyspace,
        out TxnRows? rows
    )
    {
        rows = null;
        var comparisons = new TxnRequest { Compare = { AllComparisons(request) } };
        if (CostEstimator.Estimate(view.Reader, comparisons, maxCost).KeyVisits > CommandCost.MaxKeyVisits)
            return StoreError.TransactionTooLong;
        var plan = TxnPlan.Create(view.Reader, request)!;
        var error = OverlapTooOften(plan.Reads)
            ? StoreError.TransactionTooLong
            : plan.Check(view.Reader, leases: null, request);
        if (error != StoreError.None)
            return error;
        var reads = new Reads(view, maxCost, keyspace);
        var response = TxnExecutor.Run(plan, request, reads);
        response.Header.Revision = view.Reader.Current;
        if (reads.Error == StoreError.None)
            rows = new(response, reads.Rows, OperationCounts.Of(request, plan, isAwaited: true));
        return reads.Error;
    }

    static IEnumerable<Compare> AllComparisons(TxnRequest? request) =>
        request?.Compare.Concat(
            request.Success.Concat(request.Failure).SelectMany(each => AllComparisons(each.RequestTxn))
        )
        ?? [];

    /// <summary>The most ranges overlap at the start of one of them.</summary>
    static bool OverlapTooOften(List<RangeRequest> reads) =>
        reads.Exists(read =>
            reads.Count(other => new KeyRange(other.Key.Span, other.RangeEnd.Span).Contains(read.Key.Span)) > MaxOverlap
        );

    sealed class Reads(PinnedView view, long maxCost, Keyspace keyspace) : ITxnOperations
    {
        long sortBytes;

        public Dictionary<IMessage, RangeRows> Rows { get; } = new(ReferenceEqualityComparer.Instance);

        public StoreError Error { get; private set; }

        public RangeResponse Range(RangeRequest request)
        {
            RangeRows? rows = null;
            if (Error == StoreError.None)
                Error = RangeRows.Begin(view, request, maxCost - sortBytes, out rows, keyspace);
            if (rows is null)
                return new();
            var response = new RangeResponse
            {
                Header = Responses.Header(rows.Revision.Value),
                More = rows.More,
                Count = rows.Count,
            };
            Rows.Add(response, rows);
            sortBytes += rows.SortBytes;
            return response;
        }

        public PutResponse Put(PutRequest request) => throw new UnreachableException();

        public DeleteRangeResponse DeleteRange(DeleteRangeRequest request) => throw new UnreachableException();
    }
}
