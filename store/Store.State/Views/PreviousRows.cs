using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;

namespace Store.State.Views;

/// <summary>
/// Takes the previous values of large deletions out of a command. The command is applied without them, and they are
/// then read from the preceding revision while the response is sent.
/// </summary>
public sealed class PreviousRows
{
    readonly HashSet<DeleteRangeRequest> deletions = new(ReferenceEqualityComparer.Instance);

    PreviousRows(IMessage request) => Request = request;

    /// <summary>The request to propose.</summary>
    public IMessage Request { get; }

    /// <summary>Returns <c>null</c> if the request has no deletion whose previous values can be read later.</summary>
    public static PreviousRows? TakeFrom(IMessage request)
    {
        var previous = new PreviousRows(
            request is TxnRequest txn ? txn.Clone() : ((DeleteRangeRequest)request).Clone()
        );
        if (previous.Request is TxnRequest copy)
            previous.Take(copy, [.. Footprint.Of(copy).Writes.Select(write => KeySpan.Of(write.Key, write.End))]);
        else
            previous.Take((DeleteRangeRequest)previous.Request, writes: []);
        return previous.deletions.Count > 0 ? previous : null;
    }

    /// <summary>Returns a range that contains all previous values of a command that has taken a revision.</summary>
    public RangeRequest KeysBefore(long revision)
    {
        var keys = deletions.Select(each => KeySpan.Of(each.Key, each.RangeEnd)).Aggregate(KeySpan.Enclosing);
        return new()
        {
            Key = keys.From,
            RangeEnd = keys.RangeEnd,
            Revision = revision - 1,
        };
    }

    /// <summary>
    /// Returns the rows that each deletion's response lacks, or <c>null</c> if a compaction has removed some. The keys
    /// are compared by reference.
    /// </summary>
    public IReadOnlyDictionary<IMessage, RangeRows>? Begin(
        PinnedView view,
        IMessage response,
        long revision,
        Keyspace keyspace
    )
    {
        var all = new Dictionary<IMessage, RangeRows>(ReferenceEqualityComparer.Instance);
        foreach (var (request, result) in Executed(Request, response))
        {
            if (result.Deleted == 0 || !deletions.Contains(request))
                continue;
            if (
                RangeRows.BeginDeleted(view, request, revision, keyspace) is not { } rows
                || rows.Count != result.Deleted
            )
                return null;
            all.Add(result, rows);
        }
        return all;
    }

    static IEnumerable<(DeleteRangeRequest, DeleteRangeResponse)> Executed(IMessage? request, IMessage? response) =>
        (request, response) switch
        {
            (DeleteRangeRequest delete, DeleteRangeResponse result) => [(delete, result)],
            (TxnRequest txn, TxnResponse result) => (result.Succeeded ? txn.Success : txn.Failure)
                .Zip(result.Responses)
                .SelectMany(pair =>
                    Executed(pair.First.RequestDeleteRange, pair.Second.ResponseDeleteRange)
                        .Concat(Executed(pair.First.RequestTxn, pair.Second.ResponseTxn))
                ),
            _ => [],
        };

    void Take(TxnRequest txn, List<KeySpan> writes)
    {
        foreach (var operation in txn.Success.Concat(txn.Failure))
        {
            if (operation.RequestTxn is { } nested)
                Take(nested, writes);
            else if (operation.RequestDeleteRange is { } delete)
                Take(delete, writes);
        }
    }

    /// <summary>A deletion that overlaps another write may not see the keys of the preceding revision.</summary>
    void Take(DeleteRangeRequest delete, List<KeySpan> writes)
    {
        if (
            !delete.PrevKv
            || delete.RangeEnd.IsEmpty
            || writes.Count(KeySpan.Of(delete.Key, delete.RangeEnd).Overlaps) > 1
        )
            return;
        delete.PrevKv = false;
        deletions.Add(delete);
    }
}
