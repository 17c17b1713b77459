using Store.State.Engine;

namespace Store.Storage.Salvage;

/// <summary>
/// Decodes an LZ4 block that is prefixed with its decoded size. Unlike library decoders, it detects where the input
/// ends, which makes it possible to locate the blocks of a table file whose index is lost.
/// </summary>
static class Lz4Block
{
    /// <summary>The maximum compression ratio of LZ4.</summary>
    const int MaxRatio = 255;

    /// <summary>
    /// Decodes the block at the start of the input. Returns <c>null</c> if the input does not begin with a valid block.
    /// </summary>
    internal static byte[]? TryDecode(ReadOnlySpan<byte> input, out int consumed)
    {
        consumed = 0;
        var rest = input;
        if (!Varint.TryRead(ref rest, out var size) || size > (ulong)Math.Min((long)rest.Length * MaxRatio, 1 << 30))
            return null;
        var output = new byte[size];
        for (var at = 0; !rest.IsEmpty; )
        {
            var token = rest[0];
            rest = rest[1..];
            var literals = Length(ref rest, token >> 4);
            if (literals > output.Length - at || !Varint.TryReadBytes(ref rest, (ulong)literals, out var literalBytes))
                return null;
            literalBytes.CopyTo(output.AsSpan(at));
            at += literalBytes.Length;
            if (at == output.Length)
            {
                consumed = input.Length - rest.Length;
                return output;
            }
            if (!Varint.TryReadBytes(ref rest, 2, out literalBytes))
                return null;
            var (distance, length) = (literalBytes[0] | (literalBytes[1] << 8), Length(ref rest, token & 15) + 4);
            if (distance == 0 || distance > at || length > output.Length - at)
                return null;
            for (var end = at + length; at < end; at++)
                output[at] = output[at - distance];
        }
        return null;
    }

    static long Length(scoped ref ReadOnlySpan<byte> rest, long length)
    {
        for (var hasMore = length == 15; hasMore && !rest.IsEmpty; rest = rest[1..])
        {
            length += rest[0];
            hasMore = rest[0] == byte.MaxValue;
        }
        return length;
    }
}
