using Google.Protobuf;
using Store.Backup.Format;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;

namespace Store.Backup.Backups;

/// <summary>
/// Writes the content of a backup of feature level 2. It collects chunks into blocks, encodes several blocks at once,
/// and collects those into parts. The index ends the last part.
/// </summary>
sealed class BlockWriter(Manifest draft, DataKey? key, PartUploader parts)
{
    /// <summary>Larger blocks compress hardly better, and a query reads a whole block for one row.</summary>
    const int BlockBytes = 512 << 10;

    const int PartBytes = 8 << 20;

    /// <summary>Limits the content of a part that compresses very well.</summary>
    const int PartPlainBytes = 256 << 20;

    /// <summary>Limits the size of the index. The blocks after 16 million rows have no filter.</summary>
    const int MaxFilterBytes = 32 << 20;

    static readonly int MaxEncoding = Math.Min(Environment.ProcessorCount, 4) + 1;

    readonly ContentIndex index = new();
    readonly Queue<Task<EncodedBlock>> encoding = [];
    readonly List<PooledBytes> part = [];
    (string Bucket, PooledBytes Plain)? block;
    int partBytes;
    int partPlainBytes;
    long filterBytes;

    sealed record EncodedBlock(IndexedBlock Entry, PooledBytes Stored, int PlainBytes);

    /// <exception cref="BackendFormatException">A row is malformed, or is outside the draft's revisions.</exception>
    public async Task AddAsync(BucketChunk chunk)
    {
        if (block is var (bucket, plain) && (bucket != chunk.Bucket || plain.Length + chunk.Bytes.Length > BlockBytes))
            await EndBlockAsync();
        if (chunk.Bytes.Length > PartCodec.MaxBlockBytes)
            throw new BackendFormatException($"a row of bucket '{chunk.Bucket}' has {chunk.Bytes.Length} bytes");
        block ??= (chunk.Bucket, new(Math.Max(BlockBytes, chunk.Bytes.Length)));
        block.Value.Plain.Append(chunk.Bytes.Span);
    }

    /// <summary>Stores the rest, and returns the stored size of the index.</summary>
    /// <inheritdoc cref="AddAsync" path="/exception"/>
    public async Task<int> FinishAsync()
    {
        await EndBlockAsync();
        while (encoding.TryDequeue(out var encoded))
            await AppendAsync(await encoded);
        var stored = PartCodec.Encode(index.ToByteArray(), key, draft.Id, PartCodec.IndexNumber);
        var indexBytes = stored.Length;
        part.Add(stored);
        await EndPartAsync(isLast: true);
        return indexBytes;
    }

    async Task EndBlockAsync()
    {
        if (block is not var (bucket, plain))
            return;
        var number = index.Blocks.Count + encoding.Count;
        block = null;
        encoding.Enqueue(Task.Run(() => Encode(bucket, plain, number)));
        if (encoding.Count >= MaxEncoding)
            await AppendAsync(await encoding.Dequeue());
    }

    EncodedBlock Encode(string bucket, PooledBytes plain, int number)
    {
        using (plain)
        {
            var entry = bucket == BucketChunk.Rows ? DescribeRows(new(bucket, plain.Memory)) : new();
            entry.Bucket = bucket;
            return new(entry, PartCodec.Encode(plain.Memory.Span, key, draft.Id, number), plain.Length);
        }
    }

    IndexedBlock DescribeRows(BucketChunk rows)
    {
        var entry = new IndexedBlock();
        List<uint> hashes = [];
        foreach (var row in rows.Pairs())
        {
            var revision = BackendRange.RevisionOf(row);
            if (revision <= draft.From || revision > draft.To || revision < entry.LastRevision)
                throw new BackendFormatException(
                    $"it contains revision {revision}, but the expected range is {draft.From} to {draft.To}"
                );
            entry.FirstRevision = hashes.Count == 0 ? revision : entry.FirstRevision;
            entry.LastRevision = revision;
            hashes.Add(KeyFilter.HashOf(BackendRange.KeyOf(row)));
        }
        entry.Filter = UnsafeByteOperations.UnsafeWrap(KeyFilter.Create(hashes));
        return entry;
    }

    async Task AppendAsync(EncodedBlock encoded)
    {
        var (entry, stored, plainBytes) = encoded;
        if (part.Count > 0 && (partBytes + stored.Length > PartBytes || partPlainBytes > PartPlainBytes))
            await EndPartAsync(isLast: false);
        (entry.Part, entry.Offset, entry.StoredBytes) = (parts.Count, partBytes, stored.Length);
        if ((filterBytes += entry.Filter.Length) > MaxFilterBytes)
            entry.Filter = ByteString.Empty;
        index.Blocks.Add(entry);
        part.Add(stored);
        partBytes += stored.Length;
        partPlainBytes += plainBytes;
    }

    Task EndPartAsync(bool isLast)
    {
        var joined = new PooledBytes(part.Sum(each => each.Length));
        foreach (var each in part)
        {
            joined.Append(each.Memory.Span);
            each.Dispose();
        }
        var plainBytes = partPlainBytes;
        part.Clear();
        (partBytes, partPlainBytes) = (0, 0);
        return parts.AddAsync(joined.Memory, plainBytes, isLast, joined);
    }
}
