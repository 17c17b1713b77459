using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Grpc.Core;

namespace Store.Rpc.Wire;

/// <summary>gRPC's length-prefixed message: a compression flag of one byte, a length of four, and the
/// payload.</summary>
public static class GrpcFrame
{
    public const int PrefixBytes = 5;

    /// <summary>Larger messages count against the byte limiter. Smaller ones are bounded by the number of
    /// requests.</summary>
    public const int SmallMessageBytes = 64 << 10;

    /// <summary>The highest compression ratio of gzip.</summary>
    public const int CompressionRatioMax = 1032;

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

    public static Status TooLarge(long length, int bytesMax) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {bytesMax})");

    /// <summary>Returns null if the decompressed message is too large.</summary>
    /// <exception cref="InvalidDataException">The payload is not valid gzip.</exception>
    public static byte[]? Decompress(ReadOnlySequence<byte> payload, int bytesMax)
    {
        using var gzip = new GZipStream(new MemoryStream(payload.ToArray()), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        var piece = new byte[16 * 1024];
        while (gzip.Read(piece) is > 0 and var count)
        {
            plain.Write(piece.AsSpan(0, count));
            if (plain.Length > bytesMax)
                return null;
        }

        return plain.ToArray();
    }
}
