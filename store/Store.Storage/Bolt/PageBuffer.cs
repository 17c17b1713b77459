using System.Buffers;

namespace Store.Storage.Bolt;

/// <summary>Buffers consecutive pages in pooled memory, up to a size limit.</summary>
sealed class PageBuffer(int maxBytes) : IDisposable
{
    const int BlockBytes = 1 << 20;

    readonly List<byte[]> blocks = [];
    int bytes;

    /// <summary>The buffered blocks. Every block except the last is full.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> Blocks =>
        blocks.Select((block, i) => new ReadOnlyMemory<byte>(block, 0, Math.Min(BlockBytes, bytes - i * BlockBytes)));

    /// <summary>
    /// Appends pages to the buffer. If the buffer would exceed its size limit, discards all buffered pages and returns
    /// <c>false</c>.
    /// </summary>
    internal bool TryAdd(ReadOnlySpan<byte> pages)
    {
        if (bytes + pages.Length > maxBytes)
        {
            Dispose();
            return false;
        }
        while (!pages.IsEmpty)
        {
            var at = bytes % BlockBytes;
            if (at == 0)
                blocks.Add(ArrayPool<byte>.Shared.Rent(BlockBytes));
            var count = Math.Min(pages.Length, BlockBytes - at);
            pages[..count].CopyTo(blocks[^1].AsSpan(at));
            pages = pages[count..];
            bytes += count;
        }
        return true;
    }

    public void Dispose()
    {
        foreach (var block in blocks)
            ArrayPool<byte>.Shared.Return(block);
        blocks.Clear();
        bytes = 0;
    }
}
