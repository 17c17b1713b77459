using Store.Backup.Format;
using Store.State.EtcdFormat;

namespace Store.Backup.Restore;

/// <summary>
/// Reads the key rows of a chain of backups in one pass. It downloads and decodes ahead of the reading thread, also
/// across backups, and its memory does not depend on their size.
/// </summary>
sealed class RowReader : IDisposable
{
    /// <summary>Allows six whole parts, or <see cref="MaxRequests"/> small ranges.</summary>
    const long DownloadBytes = 48 << 20;

    const int MaxRequests = 32,
        DecodedBlocks = 8;

    readonly CancellationTokenSource stopping;
    readonly Action<long> advanced;
    readonly List<BlockRange> ranges;
    readonly List<(int Range, int Number)> blocks;
    readonly ILookup<BlockContent, int> blocksOf;
    readonly ReadAhead<ReadOnlyMemory<byte>> downloads;
    readonly ReadAhead<PooledBytes> decoded;

    /// <param name="selected">The blocks to read, in the order of the chain.</param>
    /// <param name="advanced">Receives the stored size of each block that has been read.</param>
    public RowReader(IEnumerable<BlockRange> selected, Action<long> advanced, CancellationToken cancellationToken)
    {
        this.advanced = advanced;
        stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ranges = [.. selected];
        blocks =
        [
            .. ranges.SelectMany(
                (range, i) => Enumerable.Range(range.First, range.Count).Select(number => (i, number))
            ),
        ];
        blocksOf = Enumerable.Range(0, blocks.Count).ToLookup(i => ranges[blocks[i].Range].Content);
        var token = stopping.Token;
        downloads = new(
            ranges.Count,
            i => Task.Run(() => ranges[i].Content.DownloadAsync(ranges[i], token), token),
            i => Math.Max(ranges[i].Bytes, DownloadBytes / MaxRequests),
            DownloadBytes
        );
        decoded = new(blocks.Count, i => Decode(i, token), _ => 1, DecodedBlocks);
    }

    /// <summary>Returns the selected rows of one snapshot. A pair is valid until the next one is requested.</summary>
    public IEnumerable<BackendPair> Read(BlockContent content)
    {
        foreach (var i in blocksOf[content])
        {
            using var plain = decoded.Take(i).GetAwaiter().GetResult();
            foreach (var pair in new BucketChunk(BucketChunk.Rows, plain.Memory).Pairs())
                yield return pair;
            advanced(content.Blocks[blocks[i].Number].StoredBytes);
        }
    }

    /// <summary>Waits for the downloads, so that none writes to the cache afterwards.</summary>
    public void Dispose()
    {
        stopping.Cancel();
        downloads.DrainAsync().GetAwaiter().GetResult();
        stopping.Dispose();
    }

    Task<PooledBytes> Decode(int block, CancellationToken cancellationToken)
    {
        var (range, number) = (ranges[blocks[block].Range], blocks[block].Number);
        var download = downloads.Get(blocks[block].Range);
        return Task.Run(
            async () =>
            {
                var stored = await download;
                // The blocks of a range would otherwise be decoded in turn, by the thread that completes it.
                await Task.Yield();
                return await range.Content.DecodeAsync(range, stored, number, cancellationToken);
            },
            cancellationToken
        );
    }
}
