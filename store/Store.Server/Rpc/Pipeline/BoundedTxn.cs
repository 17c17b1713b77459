using System.Buffers;
using Store.State;

namespace Store.Server;

/// <summary>Refuses a transaction of too many parts before anybody makes it into objects, and before it is known who
/// asks.</summary>
sealed class BoundedTxn(UnaryMethod inner, int operationsMax) : UnaryMethod(inner.Path)
{
    public const string TxnPath = "/etcdserverpb.KV/Txn";

    /// <summary>The objects of a parsed comparison or operation, and of its response.</summary>
    const int PartBytes = 320;

    /// <summary>So many are covered by what every call is charged.</summary>
    const int FreeParts = 8;

    public override ValueTask<RpcResult> CallAsync(ReadOnlySequence<byte> message, RpcCall call)
    {
        var most = TxnOperationCount.Most(operationsMax);
        var parts = TxnOperationCount.Count(message, most);
        if (parts > most)
            return new(StoreError.TooManyOperations);
        return parts > FreeParts && call.Request?.TryHold(parts * PartBytes) == false
            ? new(StoreError.TooManyRequests)
            : inner.CallAsync(message, call);
    }
}
