using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Requests;

/// <summary>
/// Checks that a transaction changes each key at most once. A transaction is rejected if it puts the same key twice or
/// puts a key inside a range that it deletes. The two branches of a nested transaction may change the same keys,
/// because only one of them runs.
/// </summary>
/// <remarks>
/// As in etcd, a deletion without an upper bound never conflicts with a put. Clients rely on this exception to empty
/// and refill a store in one transaction. A key can then have two changes in one revision, which are applied in the
/// order of the operations.
/// </remarks>
static class TxnOverlap
{
    public static StoreError Check(TxnRequest request, bool allowsDeletedPuts) =>
        TryCollect(request.Success, allowsDeletedPuts, out _) && TryCollect(request.Failure, allowsDeletedPuts, out _)
            ? StoreError.None
            : StoreError.DuplicateKey;

    static bool TryCollect(IReadOnlyCollection<RequestOp> operations, bool allowsDeletedPuts, out ChangeSet changed)
    {
        changed = new(new(SeededHash.Comparer), []);
        foreach (var operation in operations)
            if (operation.RequestDeleteRange is { } delete && !allowsDeletedPuts)
                changed.Deletes.Add(delete);
        foreach (var operation in operations)
            if (operation.RequestTxn is { } nested && !TryCollectNested(nested, allowsDeletedPuts, ref changed))
                return false;
        foreach (var operation in operations)
            if (operation.RequestPut is { } put && (changed.IsDeleted(put.Key) || !changed.Puts.Add(put.Key)))
                return false;
        return true;
    }

    static bool TryCollectNested(TxnRequest nested, bool allowsDeletedPuts, ref ChangeSet changed)
    {
        if (
            !TryCollect(nested.Success, allowsDeletedPuts, out var success)
            || !TryCollect(nested.Failure, allowsDeletedPuts, out var failure)
        )
            return false;
        var puts = Union(success.Puts, failure.Puts);
        if (puts.Any(changed.IsDeleted))
            return false;
        var count = changed.Puts.Count + puts.Count;
        changed = changed with { Puts = Union(changed.Puts, puts) };
        if (changed.Puts.Count < count)
            return false;
        changed.Deletes.AddRange(success.Deletes);
        changed.Deletes.AddRange(failure.Deletes);
        return true;
    }

    /// <summary>Adds to the larger set, so that a key is not hashed again at every level of nesting.</summary>
    static HashSet<ByteString> Union(HashSet<ByteString> first, HashSet<ByteString> second)
    {
        if (first.Count < second.Count)
            return Union(second, first);
        first.UnionWith(second);
        return first;
    }

    /// <summary>
    /// The puts and deletions of one branch. A linear list of ranges is sufficient for a few hundred operations.
    /// </summary>
    readonly record struct ChangeSet(HashSet<ByteString> Puts, List<DeleteRangeRequest> Deletes)
    {
        public bool IsDeleted(ByteString key)
        {
            foreach (var delete in Deletes)
            {
                var range = new KeyRange(delete.Key.Span, delete.RangeEnd.Span);
                if (!range.IsUnbounded && range.Contains(key.Span))
                    return true;
            }
            return false;
        }
    }
}
