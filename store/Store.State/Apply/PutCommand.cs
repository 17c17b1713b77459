using Store.Raft;

namespace Store.State;

/// <summary>
/// Reads a logged put in place, without allocating protobuf objects. Puts are most of what is applied.
/// </summary>
public static class PutCommand
{
    // Field number and wire type of replicated.Command.
    const byte RequestIdTag = 1 << 3,
        QuotaTag = 4 << 3,
        PutTag = 10 << 3 | 2;

    /// <summary>Of any command, for it stands first; zero where there is none.</summary>
    public static ulong RequestIdOf(Entry entry)
    {
        var data = entry.Data.Span;
        if (entry.Kind != EntryKind.Normal || data is not [RequestIdTag, ..])
            return 0;
        data = data[1..];
        return Varint.TryRead(ref data, out var id) ? id : 0;
    }

    /// <summary>False for any other command, and for puts that carry more than this knows: read those with
    /// protobuf.</summary>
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
                // The operation comes last.
                case PutTag:
                    return number == (ulong)command.Length && PutFields.TryRead(command, out put);
                default:
                    return false;
            }
        }
        return false;
    }
}
