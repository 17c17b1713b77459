using Google.Protobuf;
using Store.Backup;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the index of an unencrypted backup of feature level 2. The input is the index before compression. It follows
/// two valid blocks in a part whose hash is correct.
/// </summary>
sealed class BackupIndexes : Parser
{
    static readonly Manifest Draft = BackupCatalogs.Sample(from: 0, to: 10);
    static readonly byte[] Block = Encode([1, (byte)'k', 1, (byte)'v']);

    public override IEnumerable<byte[]> Seeds()
    {
        var index = new ContentIndex();
        yield return index.ToByteArray();
        foreach (var bucket in new[] { BucketChunk.Rows, "meta" })
        {
            index.Blocks.Add(
                new IndexedBlock
                {
                    Bucket = bucket,
                    Offset = index.Blocks.Count * Block.Length,
                    StoredBytes = Block.Length,
                    LastRevision = 10,
                    Filter = ByteString.CopyFrom(KeyFilter.Create([1])),
                }
            );
            yield return index.ToByteArray();
        }
    }

    public override void Run(byte[] input)
    {
        var index = Encode(input);
        byte[] part = [.. Block, .. Block, .. index];
        var backup = Draft with
        {
            FeatureLevel = Protocol.FeatureLevels.StreamedBackups,
            Parts = [StoredPart.Describe(part, plainBytes: 8)],
            IndexBytes = index.Length,
        };
        using var location = new MemoryLocation();
        location.Objects[BackupName.Locate(backup, 0).Name] = part;
        try
        {
            var content = BlockContent
                .OpenAsync(new(location, Key: null), backup, backup.Contents[0], default)
                .GetAwaiter()
                .GetResult();
            _ = content.RangesOf(block => KeyFilter.MayContain(block.Filter.Span, hash: 1)).Count();
            _ = content
                .Blocks.Select(block => block.Bucket)
                .Distinct()
                .Sum(bucket => content.Read(bucket, default).Count());
        }
        catch (Exception e) when (e is BackupException or BackendFormatException)
        {
            // Rejecting the input is a valid outcome.
        }
    }

    static byte[] Encode(byte[] plain)
    {
        using var block = PartCodec.Encode(plain, key: null, Draft.Id, number: 0);
        return block.Memory.ToArray();
    }
}
