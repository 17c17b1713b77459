using Store.State.Engine;

namespace Store.Storage.Files;

/// <summary>Compares and checksums the content of a file of any format.</summary>
static class StreamChecks
{
    /// <summary>Verifies that a small file has exactly the expected content.</summary>
    internal static void Equal(Stream content, ReadOnlySpan<byte> expected)
    {
        var found = new byte[expected.Length + 1];
        var count = content.ReadAtLeast(found, found.Length, throwOnEndOfStream: false);
        if (!expected.SequenceEqual(found.AsSpan(0, count)))
            throw new InvalidDataException("the content differs from what was written");
    }

    /// <summary>Updates a running CRC-32C with the next <paramref name="count"/> bytes of the stream.</summary>
    internal static uint AddCrc(uint crc, Stream content, long count)
    {
        Span<byte> chunk = stackalloc byte[4096];
        for (; count > 0; count -= chunk.Length)
        {
            var part = chunk[..(int)Math.Min(count, chunk.Length)];
            content.ReadExactly(part);
            crc = Crc32C.Add(crc, part);
        }
        return crc;
    }
}
