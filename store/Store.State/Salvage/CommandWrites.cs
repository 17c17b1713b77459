using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Salvage;

/// <summary>
/// Collects the key ranges that a command may write on any transaction branch, and the comparisons that select the
/// branch.
/// </summary>
sealed class CommandWrites
{
    public CommandWrites(Command? command, TenantDirectory tenants)
    {
        switch (command?.OperationCase)
        {
            case Operation.Put:
                Add(command.Put);
                break;
            case Operation.DeleteRange:
                Ranges.Add((command.DeleteRange.Key, command.DeleteRange.RangeEnd));
                break;
            case Operation.Txn:
                Add(command.Txn);
                break;
            case Operation.Tenant when command.Tenant.Batch is { } batch:
                Add(batch, tenants.KeysOf(batch.Tenant));
                break;
            // Each step depends on the previous one, and a batch may write any key.
            case Operation.Replication
                when command.Replication.Step
                    is { Batch.Changes.IsEmpty: false }
                        or { Fragment: not null }
                        or { Purge: > 0 }:
                Ranges.Add((KeySpan.All.RangeEnd, KeySpan.All.RangeEnd));
                IsConditional = true;
                break;
            case Operation.Restore:
                Ranges.Add((command.Restore.Key, command.Restore.RangeEnd));
                IsConditional = true;
                break;
        }
    }

    /// <summary>The key ranges that may be written. An empty end denotes a single key.</summary>
    public List<(ByteString Key, ByteString End)> Ranges { get; } = [];

    public List<Compare> Compares { get; } = [];

    /// <summary>Whether the command's writes depend on the state to which it is applied.</summary>
    public bool IsConditional { get; private set; }

    void Add(PutRequest put)
    {
        Ranges.Add((put.Key, ByteString.Empty));
        IsConditional |= put.IgnoreValue || put.IgnoreLease || put.Lease != 0;
    }

    void Add(TenantBatch batch, KeySpan tenant)
    {
        if (batch.Purge > 0)
            Ranges.Add((tenant.From, tenant.RangeEnd));
        Ranges.AddRange(batch.Puts.Select(put => put.Key).Concat(batch.Deletes).Select(key => (key, ByteString.Empty)));
        IsConditional = true;
    }

    void Add(TxnRequest txn)
    {
        Compares.AddRange(txn.Compare);
        IsConditional |= txn.Compare.Count > 0;
        foreach (var operation in txn.Compare.Count > 0 ? txn.Success.Concat(txn.Failure) : txn.Success)
        {
            if (operation.RequestPut is { } put)
                Add(put);
            else if (operation.RequestDeleteRange is { } delete)
                Ranges.Add((delete.Key, delete.RangeEnd));
            else if (operation.RequestTxn is { } nested)
                Add(nested);
        }
    }
}
