using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Engine;

namespace Store.State.Commands;

/// <summary>
/// Decodes a put command without copying its key and value out of the log entry. Most applied commands are puts. The
/// result is the same as that of the protobuf parser, which handles everything that this decoder does not.
/// </summary>
public static class PutCommand
{
    // Each tag combines a field number of replicated.Command with its wire type.
    const byte RequestIdTag = 1 << 3,
        QuotaTag = 4 << 3,
        MaxResponseTag = 7 << 3,
        MaxDeletedTag = 8 << 3,
        PutTag = 10 << 3 | 2;

    // The same for etcdserverpb.PutRequest.
    const byte KeyTag = 1 << 3 | 2,
        ValueTag = 2 << 3 | 2,
        LeaseTag = 3 << 3,
        PrevKvTag = 4 << 3,
        IgnoreValueTag = 5 << 3,
        IgnoreLeaseTag = 6 << 3;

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
    /// Returns the command, which references <paramref name="data"/>. Returns <c>null</c> for other commands and for
    /// puts with additional fields.
    /// </summary>
    public static Command? TryRead(ReadOnlyMemory<byte> data)
    {
        var requestId = 0UL;
        var quotaBytes = 0L;
        var maxResponseBytes = 0L;
        var maxDeletedKeys = 0L;
        for (var rest = data.Span; TryReadField(ref rest, out var tag, out var number); )
        {
            switch (tag)
            {
                case RequestIdTag:
                    requestId = number;
                    break;
                case QuotaTag:
                    quotaBytes = (long)number;
                    break;
                case MaxResponseTag:
                    maxResponseBytes = (long)number;
                    break;
                case MaxDeletedTag:
                    maxDeletedKeys = (long)number;
                    break;
                // The operation is always the last field.
                case PutTag when number == (ulong)rest.Length && TryReadRequest(data[^rest.Length..]) is { } put:
                    return new Command
                    {
                        RequestId = requestId,
                        QuotaBytes = quotaBytes,
                        MaxResponseBytes = maxResponseBytes,
                        MaxDeletedKeys = maxDeletedKeys,
                        Put = put,
                    };
                default:
                    return null;
            }
        }
        return null;
    }

    /// <summary>Returns the request, or <c>null</c> if it is malformed or has unknown fields.</summary>
    public static PutRequest? TryReadRequest(ReadOnlyMemory<byte> data)
    {
        var put = new PutRequest();
        for (var rest = data.Span; !rest.IsEmpty; )
        {
            if (!TryReadField(ref rest, out var tag, out var number))
                return null;
            var start = data.Length - rest.Length;
            switch (tag)
            {
                case KeyTag when Varint.TryReadBytes(ref rest, number, out var key):
                    put.Key = UnsafeByteOperations.UnsafeWrap(data.Slice(start, key.Length));
                    break;
                case ValueTag when Varint.TryReadBytes(ref rest, number, out var value):
                    put.Value = UnsafeByteOperations.UnsafeWrap(data.Slice(start, value.Length));
                    break;
                case LeaseTag:
                    put.Lease = (long)number;
                    break;
                case PrevKvTag:
                    put.PrevKv = number != 0;
                    break;
                case IgnoreValueTag:
                    put.IgnoreValue = number != 0;
                    break;
                case IgnoreLeaseTag:
                    put.IgnoreLease = number != 0;
                    break;
                default:
                    return null;
            }
        }
        return put;
    }

    /// <summary>Reads a one-byte tag and the number that follows it, which is the field's value or length.</summary>
    static bool TryReadField(ref ReadOnlySpan<byte> rest, out byte tag, out ulong number)
    {
        tag = 0;
        number = 0;
        if (rest.IsEmpty)
            return false;
        tag = rest[0];
        rest = rest[1..];
        return Varint.TryRead(ref rest, out number);
    }
}
