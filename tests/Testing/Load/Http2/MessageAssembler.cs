namespace Testing.Load;

/// <summary>Handles a gRPC message without its prefix.</summary>
public delegate void MessageHandler(ReadOnlySpan<byte> message);

/// <summary>
/// Reassembles the gRPC messages of one stream from DATA frames. A frame boundary may fall anywhere in a message. A
/// message that arrives in one piece is not copied.
/// </summary>
public sealed class MessageAssembler
{
    byte[] pending = new byte[4096];
    int pendingCount;

    public void Append(ReadOnlySpan<byte> body, MessageHandler handler)
    {
        if (pendingCount == 0)
        {
            BufferBytes(DispatchComplete(body, handler));
            return;
        }
        BufferBytes(body);
        var rest = DispatchComplete(pending.AsSpan(0, pendingCount), handler);
        rest.CopyTo(pending);
        pendingCount = rest.Length;
    }

    /// <summary>
    /// Dispatches all complete messages. Returns the remaining bytes, which belong to an incomplete message.
    /// </summary>
    static ReadOnlySpan<byte> DispatchComplete(ReadOnlySpan<byte> bytes, MessageHandler handler)
    {
        while (
            bytes.Length >= GrpcFraming.PrefixSize
            && bytes.Length >= GrpcFraming.PrefixSize + GrpcFraming.MessageLength(bytes)
        )
        {
            var end = GrpcFraming.PrefixSize + GrpcFraming.MessageLength(bytes);
            handler(bytes[GrpcFraming.PrefixSize..end]);
            bytes = bytes[end..];
        }
        return bytes;
    }

    void BufferBytes(ReadOnlySpan<byte> bytes)
    {
        if (pending.Length - pendingCount < bytes.Length)
            Array.Resize(ref pending, Math.Max(pending.Length * 2, pendingCount + bytes.Length));
        bytes.CopyTo(pending.AsSpan(pendingCount));
        pendingCount += bytes.Length;
    }
}
