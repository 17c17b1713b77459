using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <summary>
/// Describes an applied batch in the format of etcd's slow request log: the keys and value sizes of its first entry,
/// and the number of further entries.
/// </summary>
static class AppliedText
{
    const int OperationsMax = 8;
    const int KeyCharsMax = 1 << 10;

    public static string Of(AppliedEntries applied)
    {
        var first = applied.First is { } entry ? Of(entry) : "";
        return applied.Count > 1 ? $"{first}and {applied.Count - 1} more" : first;
    }

    static string Of(Entry entry)
    {
        if (
            entry.Kind != EntryKind.Normal
            || entry.Data.IsEmpty
            || LoggedCommand.TryRead(entry.Data) is not { } command
        )
            return $"entry:<index:{entry.Index} > ";
        var user = command.Username.Length > 0 ? $"username:\"{command.Username}\" " : "";
        return $"header:<ID:{command.RequestId} {user}> "
            + command.OperationCase switch
            {
                Command.OperationOneofCase.Put => $"put:<{Of(command.Put)}> ",
                Command.OperationOneofCase.DeleteRange => $"delete_range:<{Of(command.DeleteRange)}> ",
                Command.OperationOneofCase.Txn => $"txn:<{Of(command.Txn)}> ",
                Command.OperationOneofCase.Compaction => $"compaction:<revision:{command.Compaction.Revision} > ",
                Command.OperationOneofCase.LeaseRevoke => $"lease_revoke:<id:{command.LeaseRevoke.ID:x} > ",
                var other => $"{ApplyTimes.NameOf(other)}:<> ",
            };
    }

    static string Of(PutRequest put) =>
        $"key:{Key(put.Key)} value_size:{put.Value.Length} {(put.Lease == 0 ? "" : $"lease:{put.Lease} ")}";

    static string Of(DeleteRangeRequest deletion) => Range(deletion.Key, deletion.RangeEnd);

    static string Of(TxnRequest txn)
    {
        var text = new StringBuilder();
        foreach (var compare in txn.Compare.Take(OperationsMax))
            text.Append("compare:<").Append(Range(compare.Key, compare.RangeEnd)).Append("> ");
        foreach (var operation in txn.Success.Take(OperationsMax))
            text.Append("success:<").Append(Of(operation)).Append("> ");
        foreach (var operation in txn.Failure.Take(OperationsMax))
            text.Append("failure:<").Append(Of(operation)).Append("> ");
        return text.ToString();
    }

    static string Of(RequestOp operation) =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut => $"request_put:<{Of(operation.RequestPut)}> ",
            RequestOp.RequestOneofCase.RequestDeleteRange =>
                $"request_delete_range:<{Of(operation.RequestDeleteRange)}> ",
            RequestOp.RequestOneofCase.RequestRange =>
                $"request_range:<{Range(operation.RequestRange.Key, operation.RequestRange.RangeEnd)}> ",
            _ => "request_txn:<> ",
        };

    static string Range(ByteString key, ByteString end) =>
        end.IsEmpty ? $"key:{Key(key)} " : $"key:{Key(key)} range_end:{Key(end)} ";

    static string Key(ByteString key) =>
        key.ToStringUtf8() is var text && text.Length > KeyCharsMax ? $"\"{text[..KeyCharsMax]}...\"" : $"\"{text}\"";
}
