using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Engine;

namespace Store.State.Commands;

/// <summary>Parses commands from log entries.</summary>
public static class LoggedCommand
{
    /// <summary>The recursion limit for parsing, which exceeds the nesting depth of any request.</summary>
    const int MaxNestingDepth = 1_000;

    /// <summary>
    /// Parses a command with a raised recursion limit. A request can use all 100 nesting levels that protobuf allows by
    /// default, and wrapping the request in a command adds one more level. Every logged command must be parseable, or
    /// members would crash at each startup.
    /// </summary>
    /// <returns>
    /// The command, or <c>null</c> if the data is not a valid command in any software version. The result is the same
    /// on every member.
    /// </returns>
    public static Command? TryRead(ReadOnlyMemory<byte> data)
    {
        try
        {
            return Command.Parser.ParseFrom(data.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return TryReadDeep(data);
        }
    }

    /// <summary>Returns the request ID of a command, or zero if it has none. The ID is the first field.</summary>
    public static ulong RequestIdOf(Entry entry)
    {
        var data = entry.Data.Span;
        if (entry.Kind != EntryKind.Normal || !ProtobufReader.TryReadHeader(ref data, out var first))
            return 0;
        return first is { Number: Command.RequestIdFieldNumber, WireType: WireFormat.WireType.Varint }
            ? first.Value
            : 0;
    }

    /// <summary>
    /// Returns <see cref="Command.Turn"/> without parsing the operation, which can take milliseconds.
    /// </summary>
    internal static Turn? TurnOf(ReadOnlySpan<byte> data)
    {
        while (ProtobufReader.TryReadField(ref data, out var field, out var content))
        {
            if (field is { Number: Command.TurnFieldNumber, HasContent: true })
                return TryReadTurn(content);
        }
        return null;
    }

    static Turn? TryReadTurn(ReadOnlySpan<byte> field)
    {
        try
        {
            return Turn.Parser.ParseFrom(field);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    static Command? TryReadDeep(ReadOnlyMemory<byte> data)
    {
        try
        {
#pragma warning disable RS0030 // Protobuf accepts parser limits only for streams, and this stream does no I/O.
            using var bytes = new ReadOnlyMemoryStream(data);
#pragma warning restore RS0030
            using var input = CodedInputStream.CreateWithLimits(bytes, int.MaxValue, MaxNestingDepth);
            return Command.Parser.ParseFrom(input);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns whether the entry contains an operation that only a later software version supports. A member must not
    /// accept such an entry from a peer, because the member has to exit if the entry appears in its log. Most commands
    /// can be classified by their field numbers without a full parse.
    /// </summary>
    public static bool IsFromLaterVersion(ReadOnlyMemory<byte> data) =>
        !data.IsEmpty && !HasKnownOperation(data.Span) && TryRead(data) is { } command && IsFromLaterVersion(command);

    internal static bool IsFromLaterVersion(Command command) =>
        command.OperationCase == Command.OperationOneofCase.None && HasUnknownFields(command);

    /// <summary>
    /// Returns whether the command has unknown fields. Protobuf preserves unknown fields, but they can be detected only
    /// by their effect on the message size.
    /// </summary>
    static bool HasUnknownFields(Command command)
    {
        var known = new Command
        {
            RequestId = command.RequestId,
            Username = command.Username,
            AuthRevision = command.AuthRevision,
            QuotaBytes = command.QuotaBytes,
            RetainHistory = command.RetainHistory,
            SliceKeys = command.SliceKeys,
            MaxResponseBytes = command.MaxResponseBytes,
            MaxDeletedKeys = command.MaxDeletedKeys,
            MemoryBytes = command.MemoryBytes,
            MaxKeyVisits = command.MaxKeyVisits,
            Turn = command.Turn,
        };
        return command.CalculateSize() != known.CalculateSize();
    }

    /// <summary>
    /// Returns whether the encoded command contains a known operation field. Also returns <c>false</c> for unusual
    /// encodings, which are left to the protobuf parser.
    /// </summary>
    static bool HasKnownOperation(ReadOnlySpan<byte> command)
    {
        while (ProtobufReader.TryReadField(ref command, out var field, out _))
        {
            if (field.HasContent && CommandTable.Find((Command.OperationOneofCase)field.Number) is not null)
                return true;
        }
        return false;
    }
}
