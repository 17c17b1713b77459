using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Grpc.Core;

namespace Store.Rpc.Wire;

/// <summary>
/// Reads and writes gRPC length-prefixed messages, which consist of a one-byte compression flag, a four-byte length,
/// and the payload.
/// </summary>
public static class GrpcFrame
{
    public const int PrefixBytes = 5;

    /// <summary>
    /// The maximum size of a message that is exempt from the memory limiter, in bytes. The request concurrency limit
    /// bounds the total memory of such messages.
    /// </summary>
    public const int SmallMessageBytes = 64 << 10;

    /// <summary>The maximum compression ratio that gzip can achieve.</summary>
    public const int MaxCompressionRatio = 1032;

    /// <summary>Returns the payload's length, or null if the prefix is incomplete.</summary>
    public static long? PayloadBytes(in ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < PrefixBytes)
            return null;
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        return BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }

    public static void WritePrefix(IBufferWriter<byte> writer, long payloadBytes)
    {
        var prefix = writer.GetSpan(PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(prefix[1..], checked((uint)payloadBytes));
        writer.Advance(PrefixBytes);
    }

    public static Status TooLarge(long length, int maxBytes) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {maxBytes})");

    /// <summary>
    /// Decompresses a gzip payload. Returns <c>null</c> if the result exceeds <paramref name="maxBytes"/>.
    /// </summary>
    /// <exception cref="InvalidDataException">The payload is not valid gzip.</exception>
    public static byte[]? Decompress(ReadOnlySequence<byte> payload, int maxBytes)
    {
        using var gzip = new GZipStream(new ReadOnlySequenceStream(payload), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        var piece = new byte[16 * 1024];
        while (gzip.Read(piece) is > 0 and var count)
        {
            plain.Write(piece.AsSpan(0, count));
            if (plain.Length > maxBytes)
                return null;
        }

        return plain.ToArray();
    }
}
