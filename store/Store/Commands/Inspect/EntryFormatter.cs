using System.Text;
using Google.Protobuf;
using Store.Raft;
using Store.State;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.Commands.Inspect;

/// <summary>Describes a log entry by its operation and key. It never prints a value or a password.</summary>
static class EntryFormatter
{
    const int KeyBytesMax = 80;

    /// <summary>"put", "transaction", "member added", ...</summary>
    public static string KindOf(Entry entry) =>
        entry.Kind == EntryKind.ConfigChange ? ChangeOf(entry)
        : entry.Data.IsEmpty ? "first entry of a leader"
        : LoggedCommand.TryRead(entry.Data) is { } command ? Name(command.OperationCase)
        : "no command (members pass over it)";

    public static string Of(Entry entry)
    {
        if (entry.Kind == EntryKind.ConfigChange)
            return $"{ChangeOf(entry)}: {ConfigChange.Decode(entry.Data).Node}";
        if (entry.Data.IsEmpty || LoggedCommand.TryRead(entry.Data) is not { } command)
            return KindOf(entry);
        var name = Name(command.OperationCase);
        return command.OperationCase switch
        {
            Operation.Put => $"{name} {Key(command.Put.Key)} ({command.Put.Value.Length} bytes)",
            Operation.DeleteRange => $"{name} {Range(command.DeleteRange.Key, command.DeleteRange.RangeEnd)}",
            Operation.Txn => $"{name}: {command.Txn.Compare.Count} comparisons"
                + (command.Txn.Compare is [var first, ..] ? $", the first of {Key(first.Key)}" : "")
                + $"; {command.Txn.Success.Count} operations or else {command.Txn.Failure.Count}",
            Operation.Compaction => $"{name} up to revision {command.Compaction.Revision}",
            Operation.Restore => $"{name} {Range(command.Restore.Key, command.Restore.RangeEnd)} "
                + $"to revision {command.Restore.ToRevision}",
            Operation.Incarnation => "the cluster's incarnation",
            Operation.RevisionTime => "time of the newest revision",
            Operation.LeaseGrant => $"{name} {command.LeaseGrant.ID:x} for {command.LeaseGrant.TTL} s",
            Operation.LeaseRevoke => $"{name} {command.LeaseRevoke.ID:x}",
            Operation.MemberAttributes => $"{name} {command.MemberAttributes.Name}",
            Operation.ClusterVersion => $"{name} {command.ClusterVersion.Version}",
            _ => name,
        };
    }

    static string ChangeOf(Entry entry) =>
        ConfigChange.Decode(entry.Data).Kind switch
        {
            ConfigChangeKind.AddVoter => "member added",
            ConfigChangeKind.AddLearner => "learner added",
            ConfigChangeKind.Promote => "learner promoted",
            ConfigChangeKind.Remove => "member removed",
            var other => "member changed (" + other + ")",
        };

    static string Name(Operation operation) =>
        operation switch
        {
            Operation.Txn => "transaction",
            Operation.None => "command without an operation, or of a newer version",
            // "LeaseGrant" is "lease grant".
            _ => string.Concat(
                    operation.ToString().Select(c => char.IsUpper(c) ? $" {char.ToLowerInvariant(c)}" : $"{c}")
                )
                .TrimStart(),
        };

    static string Range(ByteString key, ByteString end) =>
        end.IsEmpty ? Key(key)
        : end.Length == 1 && end[0] == 0 ? $"{Key(key)} and all behind it"
        : $"{Key(key)} to {Key(end)}";

    internal static string Key(ByteString key)
    {
        var text = new StringBuilder("\"");
        foreach (var b in key.Span[..Math.Min(key.Length, KeyBytesMax)])
            _ = b is >= (byte)' ' and <= (byte)'~' ? text.Append((char)b) : text.Append($"\\x{b:x2}");
        return text.Append(key.Length > KeyBytesMax ? "...\"" : "\"").ToString();
    }
}
