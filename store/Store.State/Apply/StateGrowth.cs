using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State;

/// <summary>What a command may add to <see cref="StateView.ResidentBytes"/>, in ascending order.</summary>
enum Growth
{
    None,

    /// <summary>Revisions of existing keys, which compaction removes.</summary>
    History,

    /// <summary>Keys, leases, attachments of keys to leases, users, roles or permissions.</summary>
    Entries,
}

/// <summary>Classifies commands against the current state. Both branches of a transaction count.</summary>
readonly struct StateGrowth(MvccStore store)
{
    public Growth Of(Command command) =>
        command.OperationCase switch
        {
            Operation.Put => Of(command.Put),
            Operation.Txn => Of(command.Txn),
            Operation.Restore
            or Operation.LeaseGrant
            or Operation.UserAdd
            or Operation.UserGrantRole
            or Operation.RoleAdd
            or Operation.RoleGrantPermission => Growth.Entries,
            _ => Growth.None,
        };

    Growth Of(PutRequest put) =>
        store.Find(put.Key.Span) is { } entry && (put.Lease == 0 || entry.Change.Lease != 0)
            ? Growth.History
            : Growth.Entries;

    Growth Of(TxnRequest txn) => txn.Success.Concat(txn.Failure).Select(Of).DefaultIfEmpty().Max();

    Growth Of(RequestOp operation) =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut => Of(operation.RequestPut),
            RequestOp.RequestOneofCase.RequestTxn => Of(operation.RequestTxn),
            _ => Growth.None,
        };
}
