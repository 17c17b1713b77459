using Google.Protobuf;
using Store.Protocol.Replicated;

namespace Store.State;

/// <summary>Reads a command back from the log.</summary>
public static class LoggedCommand
{
    /// <summary>More than any request can have.</summary>
    const int LevelsMost = 1_000;

    /// <summary>
    /// A request may be nested as deep as protobuf reads, a hundred levels. In the command it stands a level deeper.
    /// What has come into the log must be read: a member that cannot ends, and at each start again.
    /// </summary>
    /// <returns>Null for what is no command in any version: the same bytes are none on every member.</returns>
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

    static Command? TryReadDeep(ReadOnlyMemory<byte> data)
    {
        try
        {
#pragma warning disable RS0030 // Protobuf takes its limits with a stream alone; this one is memory.
            using var bytes = new MemoryStream(data.ToArray(), writable: false);
#pragma warning restore RS0030
            using var input = CodedInputStream.CreateWithLimits(bytes, int.MaxValue, LevelsMost);
            return Command.Parser.ParseFrom(input);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>
    /// Whether the entry has an operation that only a later version knows. A member that finds one in its log has to
    /// end, so it must not take one from another. Most commands are told by their fields' numbers alone.
    /// </summary>
    public static bool IsOfLaterVersion(ReadOnlyMemory<byte> data) =>
        !data.IsEmpty && !NamesOperation(data.Span) && TryRead(data) is { } command && IsOfLaterVersion(command);

    internal static bool IsOfLaterVersion(Command command) =>
        command.OperationCase == Command.OperationOneofCase.None && HasUnknownFields(command);

    /// <summary>Protobuf keeps fields that it does not know, and tells of them by the size alone.</summary>
    static bool HasUnknownFields(Command command)
    {
        var known = new Command
        {
            RequestId = command.RequestId,
            Username = command.Username,
            AuthRevision = command.AuthRevision,
            QuotaBytes = command.QuotaBytes,
        };
        return command.CalculateSize() != known.CalculateSize();
    }

    /// <summary>False also for what is written in an unusual way: protobuf has the word then.</summary>
    static bool NamesOperation(ReadOnlySpan<byte> command)
    {
        const ulong Number = 0,
            Message = 2;
        while (Varint.TryRead(ref command, out var tag))
        {
            ulong length = 0;
            switch (tag & 7)
            {
                case Number when Varint.TryRead(ref command, out _):
                    break;
                case Message when IsOperation(tag >> 3):
                    return true;
                case Message when Varint.TryRead(ref command, out length):
                    break;
                default:
                    return false;
            }
            if (!Varint.TryTake(ref command, length, out _))
                return false;
        }
        return false;
    }

    /// <summary>The numbers of the operations have no gaps but the one in the middle.</summary>
    static bool IsOperation(ulong field) =>
        field
            is >= Command.PutFieldNumber
                and <= Command.ClusterVersionFieldNumber
                or >= Command.DivergenceFieldNumber
                and <= Command.IncarnationFieldNumber;
}
