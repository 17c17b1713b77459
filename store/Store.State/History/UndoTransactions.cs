using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Store.State.History;

/// <summary>Writes a plan to a server that does not have its old values, such as etcd.</summary>
public static class UndoTransactions
{
    /// <summary>
    /// Splits changes into transactions. Each transaction writes its keys only if none of them has changed since the
    /// plan was computed.
    /// </summary>
    public static IEnumerable<TxnRequest> Of(IEnumerable<Change> changes, long maxBytes, int maxOperations)
    {
        var txn = new TxnRequest();
        var bytes = 0L;
        foreach (var change in changes)
        {
            var compare = new Compare
            {
                Key = change.Key,
                Target = Compare.Types.CompareTarget.Mod,
                ModRevision = change.Before?.ModRevision ?? 0,
            };
            var operation = change.After is { } after
                ? new RequestOp
                {
                    RequestPut = new() { Key = change.Key, Value = after.Value },
                }
                : new RequestOp { RequestDeleteRange = new() { Key = change.Key } };
            // The extra 16 bytes cover the protobuf tags and length prefixes.
            var size = compare.CalculateSize() + operation.CalculateSize() + 16;
            if (bytes > 0 && (bytes + size > maxBytes || txn.Success.Count == maxOperations))
            {
                yield return txn;
                txn = new();
                bytes = 0;
            }
            txn.Compare.Add(compare);
            txn.Success.Add(operation);
            bytes += size;
        }
        if (bytes > 0)
            yield return txn;
    }
}
