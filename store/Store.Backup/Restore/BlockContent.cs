using Google.Protobuf;
using Store.Backup.Format;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;

namespace Store.Backup.Restore;

/// <summary>Consecutive blocks of one part, which one request downloads.</summary>
/// <param name="First">The position of the first block in the index.</param>
sealed record BlockRange(BlockContent Content, int First, int Count)
{
    public IndexedBlock Start => Content.Blocks[First];

    public int Bytes =>
        Content.Blocks[First + Count - 1] is var last ? last.Offset + last.StoredBytes - Start.Offset : 0;
}

/// <summary>
/// One snapshot of a backup of feature level 2, whose blocks are read from the target as they are needed. Opening it
/// downloads the end of its last part, which has the index and usually all buckets but the key rows.
/// </summary>
sealed class BlockContent
{
    const int TailBytes = 128 << 10;

    readonly BackupReader reader;
    readonly Manifest backup;
    readonly BackupContent content;
    readonly DataKey? key;
    ReadOnlyMemory<byte> tail;

    BlockContent(BackupReader reader, Manifest backup, BackupContent content) =>
        (this.reader, this.backup, this.content, key) = (reader, backup, content, reader.KeyOf(backup, content));

    public IReadOnlyList<IndexedBlock> Blocks { get; private set; } = [];

    int LastPart => content.PartCount - 1;

    int TailOffset => SizeOf(LastPart) - tail.Length;

    public static async Task<BlockContent> OpenAsync(
        BackupReader reader,
        Manifest backup,
        BackupContent content,
        CancellationToken cancellationToken
    )
    {
        var opened = new BlockContent(reader, backup, content);
        await opened.ReadIndexAsync(cancellationToken);
        return opened;
    }

    /// <summary>Returns the ranges that have the selected blocks.</summary>
    public IEnumerable<BlockRange> RangesOf(Func<IndexedBlock, bool> isSelected)
    {
        BlockRange? range = null;
        foreach (var (number, block) in Blocks.Index().Where(each => isSelected(each.Item)))
        {
            if (range is not null && range.First + range.Count == number && range.Start.Part == block.Part)
            {
                range = range with { Count = range.Count + 1 };
                continue;
            }
            if (range is not null)
                yield return range;
            range = new(this, number, Count: 1);
        }
        if (range is not null)
            yield return range;
    }

    public async Task<ReadOnlyMemory<byte>> DownloadAsync(BlockRange range, CancellationToken cancellationToken) =>
        range.Start.Part == LastPart && range.Start.Offset >= TailOffset
            ? tail.Slice(range.Start.Offset - TailOffset, range.Bytes)
            : await reader.GetAsync(
                backup,
                content.FirstPart + range.Start.Part,
                range.Start.Offset,
                range.Bytes,
                cancellationToken
            );

    /// <summary>Decodes one block of a downloaded range.</summary>
    public Task<PooledBytes> DecodeAsync(
        BlockRange range,
        ReadOnlyMemory<byte> downloaded,
        int number,
        CancellationToken cancellationToken
    )
    {
        var block = Blocks[number];
        var stored = downloaded.Slice(block.Offset - range.Start.Offset, block.StoredBytes);
        return DecodeAsync(stored, block.Part, number, cancellationToken);
    }

    /// <summary>Reads a bucket other than the key rows, for which there is <see cref="RowReader"/>.</summary>
    public IEnumerable<BackendPair> Read(string bucket, CancellationToken cancellationToken)
    {
        foreach (var range in RangesOf(block => block.Bucket == bucket))
        {
            var downloaded = DownloadAsync(range, cancellationToken).GetAwaiter().GetResult();
            for (var number = range.First; number < range.First + range.Count; number++)
            {
                using var plain = DecodeAsync(range, downloaded, number, cancellationToken).GetAwaiter().GetResult();
                foreach (var pair in new BucketChunk(bucket, plain.Memory.ToArray()).Pairs())
                    yield return pair;
            }
        }
    }

    async Task ReadIndexAsync(CancellationToken cancellationToken)
    {
        var indexBytes = content.IndexBytes!.Value;
        var bytes = Math.Min(SizeOf(LastPart), indexBytes + TailBytes);
        if (backup.IsInLog && (bytes < SizeOf(LastPart) || LastPart > 0))
            await reader.CacheAsync(backup, content, cancellationToken);
        var downloaded = await reader.GetAsync(
            backup,
            content.FirstPart + LastPart,
            SizeOf(LastPart) - bytes,
            bytes,
            cancellationToken
        );
        // The copy lets go of the rest of the part.
        tail = downloaded.ToArray();
        using var index = await DecodeAsync(tail[^indexBytes..], LastPart, PartCodec.IndexNumber, cancellationToken);
        try
        {
            Blocks = ContentIndex.Parser.ParseFrom(index.Memory.Span).Blocks;
            if (Blocks.Index().All(each => IsValid(each.Item, each.Index == 0 ? null : Blocks[each.Index - 1])))
                return;
        }
        catch (InvalidProtocolBufferException)
        {
            // Reported below.
        }
        throw new BackupException(BackupFailure.Damaged, $"the index of backup {backup.Id} is invalid")
        {
            BackupId = backup.Id,
        };
    }

    /// <summary>Without a key, anyone with write access to the target can forge an index.</summary>
    bool IsValid(IndexedBlock block, IndexedBlock? previous) =>
        block is { Part: >= 0, StoredBytes: > 0 }
        && block.Part <= LastPart
        && block.Offset == (previous?.Part == block.Part ? previous.Offset + previous.StoredBytes : 0)
        && (long)block.Offset + block.StoredBytes <= SizeOf(block.Part);

    async Task<PooledBytes> DecodeAsync(
        ReadOnlyMemory<byte> stored,
        int part,
        int number,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return PartCodec.Decode(stored.Span, key, content.Id, number);
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Damaged)
        {
            throw await reader.ReportAsync(backup, content.FirstPart + part, e, cancellationToken);
        }
    }

    int SizeOf(int part) => backup.Parts[content.FirstPart + part].StoredBytes;
}
