using System.Buffers.Binary;
using Store.State.EtcdFormat;
using Store.Storage;
using Store.Storage.Bolt;
using Store.Storage.Import;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the bbolt file reader. Each record is a page without its trailing zeros. The checksums of the meta pages are
/// recomputed after each mutation.
/// </summary>
sealed class SnapshotPages : Parser
{
    const int MaxPages = 32;

    public override long MaxAllocatedBytes(int inputBytes) => 16 << 20;

    public override IEnumerable<byte[]> Seeds()
    {
        using var view = SampleState.Create(new MemoryEngine()).View.Pin();
        var buckets = EtcdBackend.Buckets(view);
        using var layout = BoltImage.Measure(buckets, CancellationToken.None);
        var pages = BoltImage.Write(buckets, layout).SelectMany(piece => piece.ToArray()).Chunk(BoltPage.Bytes);
        yield return Records.Join(pages.Select(page => page.AsSpan().TrimEnd((byte)0).ToArray()));

        // etcd stores small buckets inline, but the store's writer never does, so this seed is built manually. A branch
        // page points to the root leaf.
        var meta = new byte[BoltFormat.PageHeaderBytes + BoltFormat.MetaBytes];
        new BoltMeta(BoltPage.Bytes, Root: 2, Pages: 4, Transaction: 2).Write(meta);
        var branch = new byte[BoltFormat.PageHeaderBytes + BoltFormat.ElementBytes];
        BoltFormat.WritePageHeader(branch, 2, BoltFormat.BranchPage, count: 1, overflow: 0);
        branch[^8] = 3;
        var inline = buckets.Select(bucket => new BackendPair(
            Utf8(bucket.Name),
            (byte[])
                [
                    .. new byte[BoltFormat.BucketHeaderBytes],
                    .. Leaf(0, 0, [.. bucket.Pairs.Select(pair => pair.Copy())]),
                ]
        ));
        yield return Records.Join(meta, [], branch, Leaf(3, BoltFormat.BucketElement, [.. inline]));
    }

    public override void Run(byte[] input)
    {
        var pages = Records.Split(input).Take(MaxPages).ToList();
        var file = new byte[pages.Count * BoltPage.Bytes];
        foreach (var (index, page) in pages.Index())
        {
            var place = file.AsSpan(index * BoltPage.Bytes);
            page.AsSpan(0, Math.Min(page.Length, place.Length)).CopyTo(place);
            var meta = place[BoltFormat.PageHeaderBytes..];
            if (index < (int)BoltFormat.FirstPage)
                BinaryPrimitives.WriteUInt64LittleEndian(meta[56..], BoltFormat.Checksum(meta[..56]));
        }
        try
        {
            using var snapshot = SnapshotArchive.Open(Scratch.Write("snapshot.db", file), HashCheck.IfPresent);
            _ = snapshot.Status();
            _ = StateRestore.Run(snapshot.Read, RestoreOptions.Default, new MemoryEngine(forgets: false));
        }
        catch (Exception exception) when (exception is StorageException or BackendFormatException)
        {
            // Rejecting the input is a valid outcome.
        }
    }

    static byte[] Leaf(ulong id, uint flags, List<BackendPair> pairs)
    {
        var head = new byte[BoltFormat.PageHeaderBytes + pairs.Count * BoltFormat.ElementBytes];
        BoltFormat.WritePageHeader(head, id, BoltFormat.LeafPage, pairs.Count, overflow: 0);
        List<byte> data = [];
        foreach (var (index, (key, value)) in pairs.Index())
        {
            var at = BoltFormat.PageHeaderBytes + index * BoltFormat.ElementBytes;
            int[] numbers = [(int)flags, head.Length + data.Count - at, key.Length, value.Length];
            Buffer.BlockCopy(numbers, 0, head, at, BoltFormat.ElementBytes);
            data.AddRange([.. key.Span, .. value.Span]);
        }
        return [.. head, .. data];
    }
}
