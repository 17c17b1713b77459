using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Commands;

/// <summary>
/// The kinds of data that a command can add to <see cref="StateView.ResidentBytes"/>, in ascending order of impact.
/// </summary>
enum Growth
{
    None,

    /// <summary>The command can add revisions of existing keys, which compaction removes.</summary>
    History,

    /// <summary>The command can add keys, leases, lease attachments, users, roles or permissions.</summary>
    Entries,
}

/// <summary>
/// Determines which kind of data a request would add to the current state. Both branches of a transaction are
/// considered.
/// </summary>
static class StateGrowth
{
    public static Growth Of(MvccStore store, PutRequest put) =>
        store.Find(put.Key.Span) is { } entry && (put.Lease == 0 || entry.Change.Lease != 0)
            ? Growth.History
            : Growth.Entries;

    public static Growth Of(MvccStore store, TxnRequest txn) =>
        txn.Success.Concat(txn.Failure).Select(operation => Of(store, operation)).DefaultIfEmpty().Max();

    static Growth Of(MvccStore store, RequestOp operation) =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut => Of(store, operation.RequestPut),
            RequestOp.RequestOneofCase.RequestTxn => Of(store, operation.RequestTxn),
            _ => Growth.None,
        };
}
