using System.Text;
using Google.Protobuf;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Commands;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;
using TenantCommand = Store.Protocol.Replicated.TenantCommand;

namespace Store.Repair.Inspect;

/// <summary>Formats a Raft log entry as its operation and key. Values and passwords are never printed.</summary>
static class EntryFormatter
{
    const int MaxKeyBytes = 80;

    /// <summary>Returns the kind of an entry, such as "put", "transaction" or "member added".</summary>
    public static string KindOf(Entry entry) =>
        entry.Kind == EntryKind.ConfigChange ? ChangeOf(entry)
        : entry.Data.IsEmpty ? "leader no-op"
        : LoggedCommand.TryRead(entry.Data) is { } command ? Name(command.OperationCase)
        : "invalid command (skipped by members)";

    public static string Format(Entry entry)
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
                + (command.Txn.Compare is [var first, ..] ? $", the first on {Key(first.Key)}" : "")
                + $"; {command.Txn.Success.Count} operations on success, {command.Txn.Failure.Count} on failure",
            Operation.Compaction => $"{name} up to revision {command.Compaction.Revision}",
            Operation.Restore => $"{name} {Range(command.Restore.Key, command.Restore.RangeEnd)} "
                + $"to revision {command.Restore.ToRevision}",
            Operation.Trim => $"{name} history up to revision {command.Trim.Revision}"
                + (command.Trim.HasKeyspace ? $" in keyspace {command.Trim.Keyspace}" : ""),
            Operation.Tenant => $"{name} {Describe(command.Tenant)}",
            Operation.Incarnation => "cluster incarnation",
            Operation.Recovery => "quorum recovery",
            Operation.RevisionTime => "revision timestamp",
            Operation.LeaseGrant => $"{name} {command.LeaseGrant.ID:x} for {command.LeaseGrant.TTL} s",
            Operation.LeaseRevoke => $"{name} {command.LeaseRevoke.ID:x}",
            Operation.MemberAttributes => $"{name} {command.MemberAttributes.Name}",
            Operation.Finalize => $"{name} feature level {command.Finalize.FeatureLevel}",
            _ => name,
        };
    }

    static string Describe(TenantCommand command) =>
        command switch
        {
            { Create: { } create } => $"create {Key(ByteString.CopyFromUtf8(create.Name))}",
            { Update: { } update } => $"update {Key(ByteString.CopyFromUtf8(update.Name))}",
            { Begin: { } begin } =>
                $"{Key(ByteString.CopyFromUtf8(begin.Name))} starts {begin.State.ToString().ToLowerInvariant()}",
            { Batch: { } batch } => $"{batch.Tenant}: batch of operation {batch.Operation}",
            { End: { } end } => $"{end.Tenant}: end of operation {end.Operation}",
            _ => "settings",
        };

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
            Operation.None => "empty command, or command from a newer version",
            // For example, "LeaseGrant" becomes "lease grant".
            _ => string.Concat(
                    operation.ToString().Select(c => char.IsUpper(c) ? $" {char.ToLowerInvariant(c)}" : $"{c}")
                )
                .TrimStart(),
        };

    static string Range(ByteString key, ByteString end) =>
        end.IsEmpty ? Key(key)
        : end.Length == 1 && end[0] == 0 ? $"{Key(key)} and all following keys"
        : $"{Key(key)} to {Key(end)}";

    internal static string Key(ByteString key)
    {
        var text = new StringBuilder("\"");
        foreach (var b in key.Span[..Math.Min(key.Length, MaxKeyBytes)])
            _ = b is >= (byte)' ' and <= (byte)'~' ? text.Append((char)b) : text.Append($"\\x{b:x2}");
        return text.Append(key.Length > MaxKeyBytes ? "...\"" : "\"").ToString();
    }
}
