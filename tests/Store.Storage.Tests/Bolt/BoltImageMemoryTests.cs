using System.Buffers.Binary;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>
/// These tests run in isolation after all others, because the garbage collector measures the memory of the whole
/// process.
/// </summary>
[Collection(nameof(BoltImageMemoryTests))]
[CollectionDefinition(nameof(BoltImageMemoryTests), DisableParallelization = true)]
public sealed class BoltImageMemoryTests
{
    [Fact]
    public void Memory_usage_does_not_grow_with_the_number_of_pairs()
    {
        // The bbolt image is 60 MB. The live heap size is sampled while the image is written and must stay far below 60
        // MB.
        IEnumerable<BackendPair> Pairs()
        {
            for (var i = 0; i < 60_000; i++)
                yield return new(BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(i)), new byte[1000]);
        }
        BackendBucket[] buckets = [new("key", Pairs())];
        using var layout = BoltImage.Measure(buckets, CancellationToken.None);
        var (before, pieces, maxBytes) = (GC.GetTotalMemory(forceFullCollection: true), 0, 0L);
        foreach (var _ in BoltImage.Write(buckets, layout))
            if (++pieces % 5000 == 0)
                maxBytes = Math.Max(maxBytes, GC.GetTotalMemory(forceFullCollection: true) - before);
        Assert.InRange(maxBytes, long.MinValue, layout.SizeBytes / 20);
        Assert.True(layout.SizeBytes > 60_000_000);
    }

    /// <summary>
    /// Every garbage collection pauses all requests, and an incremental backup runs every two seconds. The first copy
    /// warms up the buffer pool.
    /// </summary>
    [Fact]
    public void Writing_pages_allocates_almost_no_memory()
    {
        BackendBucket[] buckets =
        [
            new(
                "key",
                [
                    .. Enumerable
                        .Range(0, 4000)
                        .Select(i => new BackendPair(
                            BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(i)),
                            new byte[1000]
                        )),
                ]
            ),
        ];
        var size = Copy();
        var before = GC.GetAllocatedBytesForCurrentThread();
        Copy();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, size / 20);

        long Copy()
        {
            using var layout = BoltImage.Measure(buckets, CancellationToken.None);
            Assert.Equal(layout.SizeBytes, BoltImage.Write(buckets, layout).Sum(piece => piece.Length));
            return layout.SizeBytes;
        }
    }
}
