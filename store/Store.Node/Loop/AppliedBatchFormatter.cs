using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.StateMachines;

namespace Store.Node.Loop;

/// <summary>
/// Describes an applied batch in the format of etcd's slow request log. The text contains the keys and value sizes of
/// the first entry, and the number of remaining entries.
/// </summary>
static class AppliedBatchFormatter
{
    const int MaxOperations = 8;
    const int MaxKeyChars = 1 << 10;

    public static string Format(AppliedEntries applied)
    {
        var first = applied.First is { } entry ? Format(entry) : "";
        return applied.Count > 1 ? $"{first}and {applied.Count - 1} more" : first;
    }

    static string Format(Entry entry)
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
                Command.OperationOneofCase.Put => $"put:<{Format(command.Put)}> ",
                Command.OperationOneofCase.DeleteRange => $"delete_range:<{Format(command.DeleteRange)}> ",
                Command.OperationOneofCase.Txn => $"txn:<{Format(command.Txn)}> ",
                Command.OperationOneofCase.Compaction => $"compaction:<revision:{command.Compaction.Revision} > ",
                Command.OperationOneofCase.LeaseRevoke => $"lease_revoke:<id:{command.LeaseRevoke.ID:x} > ",
                var other => $"{ApplyDurations.NameOf(other)}:<> ",
            };
    }

    static string Format(PutRequest put) =>
        $"key:{Key(put.Key)} value_size:{put.Value.Length} {(put.Lease == 0 ? "" : $"lease:{put.Lease} ")}";

    static string Format(DeleteRangeRequest deletion) => Range(deletion.Key, deletion.RangeEnd);

    static string Format(TxnRequest txn)
    {
        var text = new StringBuilder();
        foreach (var compare in txn.Compare.Take(MaxOperations))
            text.Append("compare:<").Append(Range(compare.Key, compare.RangeEnd)).Append("> ");
        foreach (var operation in txn.Success.Take(MaxOperations))
            text.Append("success:<").Append(Format(operation)).Append("> ");
        foreach (var operation in txn.Failure.Take(MaxOperations))
            text.Append("failure:<").Append(Format(operation)).Append("> ");
        return text.ToString();
    }

    static string Format(RequestOp operation) =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut => $"request_put:<{Format(operation.RequestPut)}> ",
            RequestOp.RequestOneofCase.RequestDeleteRange =>
                $"request_delete_range:<{Format(operation.RequestDeleteRange)}> ",
            RequestOp.RequestOneofCase.RequestRange =>
                $"request_range:<{Range(operation.RequestRange.Key, operation.RequestRange.RangeEnd)}> ",
            _ => "request_txn:<> ",
        };

    static string Range(ByteString key, ByteString end) =>
        end.IsEmpty ? $"key:{Key(key)} " : $"key:{Key(key)} range_end:{Key(end)} ";

    static string Key(ByteString key) =>
        key.ToStringUtf8() is var text && text.Length > MaxKeyChars ? $"\"{text[..MaxKeyChars]}...\"" : $"\"{text}\"";
}
