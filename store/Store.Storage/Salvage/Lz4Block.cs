using Store.State;

namespace Store.Storage;

/// <summary>
/// Decodes an LZ4 block that is prefixed with its decoded size. Unlike the decoders of libraries, it finds the end of
/// the input by itself, which locates the blocks of a table file that has lost its index.
/// </summary>
static class Lz4Block
{
    /// <summary>No LZ4 input expands by more.</summary>
    const int RatioMax = 255;

    /// <summary>Null if the input does not begin with a valid block.</summary>
    internal static byte[]? TryDecode(ReadOnlySpan<byte> input, out int consumed)
    {
        consumed = 0;
        var rest = input;
        if (!Varint.TryRead(ref rest, out var size) || size > (ulong)Math.Min((long)rest.Length * RatioMax, 1 << 30))
            return null;
        var output = new byte[size];
        for (var at = 0; !rest.IsEmpty; )
        {
            var token = rest[0];
            rest = rest[1..];
            var literals = Length(ref rest, token >> 4);
            if (literals > output.Length - at || !Varint.TryTake(ref rest, (ulong)literals, out var taken))
                return null;
            taken.CopyTo(output.AsSpan(at));
            at += taken.Length;
            if (at == output.Length)
            {
                consumed = input.Length - rest.Length;
                return output;
            }
            if (!Varint.TryTake(ref rest, 2, out taken))
                return null;
            var (distance, length) = (taken[0] | (taken[1] << 8), Length(ref rest, token & 15) + 4);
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
