using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Mvcc;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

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
/// Determines which kind of data a command would add to the current state. Both branches of a transaction are
/// considered.
/// </summary>
readonly struct StateGrowth(MvccStore store)
{
    public Growth Classify(Command command) =>
        command.OperationCase switch
        {
            Operation.Put => Classify(command.Put),
            Operation.Txn => Classify(command.Txn),
            Operation.Tenant when command.Tenant.Create is not null => Growth.Entries,
            Operation.Tenant when command.Tenant.Batch is { } batch => batch
                .Puts.Select(Classify)
                .DefaultIfEmpty()
                .Max(),
            // A standby must keep up with its source for as long as the memory lasts.
            Operation.Replication
                when command.Replication.Step is { Batch.Changes.IsEmpty: false } or { Fragment: not null } => command
                .Replication
                .Step
                .Tenant == 0
                ? Growth.History
                : Growth.Entries,
            Operation.Restore
            or Operation.LeaseGrant
            or Operation.UserAdd
            or Operation.UserGrantRole
            or Operation.RoleAdd
            or Operation.RoleGrantPermission => Growth.Entries,
            _ => Growth.None,
        };

    Growth Classify(PutRequest put) =>
        store.Find(put.Key.Span) is { } entry && (put.Lease == 0 || entry.Change.Lease != 0)
            ? Growth.History
            : Growth.Entries;

    Growth Classify(TxnRequest txn) => txn.Success.Concat(txn.Failure).Select(Classify).DefaultIfEmpty().Max();

    Growth Classify(RequestOp operation) =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut => Classify(operation.RequestPut),
            RequestOp.RequestOneofCase.RequestTxn => Classify(operation.RequestTxn),
            _ => Growth.None,
        };
}
