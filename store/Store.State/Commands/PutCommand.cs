using Store.Raft.Log;
using Store.State.Engine;
using Store.State.Requests;

namespace Store.State.Commands;

/// <summary>
/// Reads a put command directly from a log entry, without allocating protobuf objects. Most applied commands are puts.
/// </summary>
public static class PutCommand
{
    // Each tag combines a field number of replicated.Command with its wire type.
    const byte RequestIdTag = 1 << 3,
        QuotaTag = 4 << 3,
        PutTag = 10 << 3 | 2;

    /// <summary>
    /// Returns the request ID of any command, or zero if it has none. The ID is always the first field.
    /// </summary>
    public static ulong RequestIdOf(Entry entry)
    {
        var data = entry.Data.Span;
        if (entry.Kind != EntryKind.Normal || data is not [RequestIdTag, ..])
            return 0;
        data = data[1..];
        return Varint.TryRead(ref data, out var id) ? id : 0;
    }

    /// <summary>
    /// Tries to read a put command. Returns <c>false</c> for other commands and for puts with additional fields, which
    /// must be parsed with protobuf.
    /// </summary>
    internal static bool TryRead(
        ReadOnlySpan<byte> command,
        out ulong requestId,
        out long quotaBytes,
        out PutFields put
    )
    {
        (requestId, quotaBytes) = (0, 0);
        put = default;
        while (!command.IsEmpty)
        {
            var tag = command[0];
            command = command[1..];
            if (!Varint.TryRead(ref command, out var number))
                return false;
            switch (tag)
            {
                case RequestIdTag:
                    requestId = number;
                    break;
                case QuotaTag:
                    quotaBytes = (long)number;
                    break;
                // The operation is always the last field.
                case PutTag:
                    return number == (ulong)command.Length && PutFields.TryRead(command, out put);
                default:
                    return false;
            }
        }
        return false;
    }
}
