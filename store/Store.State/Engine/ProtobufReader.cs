using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using static Google.Protobuf.WireFormat;

namespace Store.State.Engine;

/// <summary>
/// Reads the fields of an encoded protobuf message in place. It serves the callers that the protobuf library cannot:
/// those that must not copy or allocate, and those that have only the start of a message.
/// </summary>
/// <remarks>Each method advances its input past what it has read. If it fails, the input is unchanged.</remarks>
public static class ProtobufReader
{
    /// <summary>The size of two varints.</summary>
    const int MaxHeaderBytes = 20;

    /// <summary>Reads a whole field. Fails at the end of the message, at a malformed field, and at a group.</summary>
    /// <param name="content">The payload of a length-delimited field, which points into the message.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadField(
        scoped ref ReadOnlySpan<byte> message,
        out FieldHeader header,
        out ReadOnlySpan<byte> content
    )
    {
        content = default;
        var rest = message;
        if (!TryReadHeader(ref rest, out header))
            return false;
        if (header.Number == 0 || header.Tag > uint.MaxValue || !header.HasKnownSize)
            return false;
        if (header.ContentBytes > (ulong)rest.Length)
            return false;
        content = rest[..(int)header.ContentBytes];
        message = rest[content.Length..];
        return true;
    }

    /// <summary>Reads a field up to its content. Fails only if a number is truncated or longer than 10 bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadHeader(scoped ref ReadOnlySpan<byte> message, out FieldHeader header)
    {
        header = default;
        var rest = message;
        if (!Varint.TryRead(ref rest, out var tag))
            return false;
        var value = 0UL;
        switch (GetTagWireType((uint)tag))
        {
            case WireType.Varint or WireType.LengthDelimited:
                if (!Varint.TryRead(ref rest, out value))
                    return false;
                break;
            case WireType.Fixed64:
                if (!BinaryPrimitives.TryReadUInt64LittleEndian(rest, out value))
                    return false;
                rest = rest[sizeof(ulong)..];
                break;
            case WireType.Fixed32:
                if (!BinaryPrimitives.TryReadUInt32LittleEndian(rest, out var narrow))
                    return false;
                value = narrow;
                rest = rest[sizeof(uint)..];
                break;
        }
        header = new FieldHeader(tag, value);
        message = rest;
        return true;
    }

    /// <summary>Reads a field up to its content, from a message that may consist of several segments.</summary>
    public static bool TryReadHeader(ref SequenceReader<byte> message, out FieldHeader header)
    {
        var segment = message.UnreadSpan;
        var rest = segment;
        if (!TryReadHeader(ref rest, out header))
            return TryReadSplitHeader(ref message, out header);
        message.Advance(segment.Length - rest.Length);
        return true;
    }

    static bool TryReadSplitHeader(ref SequenceReader<byte> message, out FieldHeader header)
    {
        Span<byte> joined = stackalloc byte[(int)Math.Min(message.Remaining, MaxHeaderBytes)];
        _ = message.TryCopyTo(joined);
        ReadOnlySpan<byte> rest = joined;
        if (!TryReadHeader(ref rest, out header))
            return false;
        message.Advance(joined.Length - rest.Length);
        return true;
    }
}
