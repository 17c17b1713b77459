using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State;
using CompareResult = Store.Protocol.Etcdserverpb.Compare.Types.CompareResult;
using CompareTarget = Store.Protocol.Etcdserverpb.Compare.Types.CompareTarget;

namespace Testing.Model;

/// <summary>The part of the model that covers transactions. Comparisons see the keys before any write.</summary>
public sealed partial class ModelStore
{
    public ModelResult Txn(TxnRequest txn)
    {
        if (Validate([.. SelectedOperations(txn)]) is not StoreError.None and var error)
            return Failed(error);
        var response = Execute(txn, Revision + 1);
        response.Header = Header;
        return Ok(response);
    }

    IEnumerable<RequestOp> SelectedOperations(TxnRequest txn) =>
        (txn.Compare.All(compare => Evaluate(compare, Revision)) ? txn.Success : txn.Failure).SelectMany(operation =>
            operation.RequestTxn is { } nested ? SelectedOperations(nested) : [operation]
        );

    StoreError Validate(List<RequestOp> operations)
    {
        var left = Live;
        foreach (var operation in operations)
        {
            if (operation.RequestDeleteRange is { } delete)
                left = left.RemoveRange(Select(left, delete.Key, delete.RangeEnd).Select(kv => kv.Key.ToStringUtf8()));
            if (operation.RequestPut is not { } put)
                continue;
            // etcd checks these in the opposite order outside a transaction.
            if (LacksKey(put, left))
                return StoreError.KeyNotFound;
            if (LacksLease(put))
                return StoreError.LeaseNotFound;
        }
        // As in etcd, a negative revision in a transaction is treated as compacted, not as the current revision.
        return operations
            .Select(operation => operation.RequestRange?.Revision ?? 0)
            .Select(revision =>
                revision < 0 && revision < Compacted ? StoreError.Compacted : ValidateRevision(revision)
            )
            .FirstOrDefault(error => error != StoreError.None, StoreError.None);
    }

    TxnResponse Execute(TxnRequest txn, long next)
    {
        var succeeded = txn.Compare.All(compare => Evaluate(compare, next - 1));
        var response = new TxnResponse { Header = new(), Succeeded = succeeded };
        foreach (var operation in succeeded ? txn.Success : txn.Failure)
            response.Responses.Add(Execute(operation, next));
        return response;
    }

    ResponseOp Execute(RequestOp operation, long next) =>
        operation switch
        {
            { RequestPut: { } put } => new() { ResponsePut = Put(put, next) },
            { RequestDeleteRange: { } delete } => new() { ResponseDeleteRange = Delete(delete, next) },
            { RequestRange: { } range } => new() { ResponseRange = Read(range) },
            _ => new() { ResponseTxn = Execute(operation.RequestTxn, next) },
        };

    bool Evaluate(Compare compare, long revision)
    {
        var found = Select(At(revision), compare.Key, compare.RangeEnd);
        if (found.Count == 0)
            return compare.Target != CompareTarget.Value && Evaluate(compare, new KeyValue());
        return found.TrueForAll(kv => Evaluate(compare, kv));
    }

    static bool Evaluate(Compare compare, KeyValue kv)
    {
        var order = compare.Target switch
        {
            CompareTarget.Version => kv.Version.CompareTo(compare.Version),
            CompareTarget.Create => kv.CreateRevision.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => kv.ModRevision.CompareTo(compare.ModRevision),
            CompareTarget.Lease => kv.Lease.CompareTo(compare.Lease),
            _ => kv.Value.Span.SequenceCompareTo(compare.Value.Span),
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.NotEqual => order != 0,
            CompareResult.Greater => order > 0,
            _ => order < 0,
        };
    }
}
