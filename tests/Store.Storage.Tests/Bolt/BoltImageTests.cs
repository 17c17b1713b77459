using System.Buffers.Binary;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>
/// Writes and reads the bbolt file format that snapshots use. Tests with real processes verify that etcd can read it
/// too.
/// </summary>
public sealed class BoltImageTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    string File => Path.Combine(directory.Path, "db");

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 300)]
    [InlineData(4, 60_000)]
    [Tier2]
    public void Key_value_pairs_round_trip(int seed, int pairs)
    {
        var buckets = Random(seed, pairs);
        Write(buckets);
        using var file = BoltFile.Open(File);
        Assert.Equal(buckets.Select(bucket => bucket.Name), file.Buckets);
        foreach (var (name, expected) in buckets)
            Assert.Equal(expected.Select(Text), file.Read(name).Select(Text));
        Assert.Equal(new FileInfo(File).Length, file.SizeBytes);
    }

    /// <summary>
    /// User and role names can have any length up to bbolt's limit. The cases cover several keys per page, one key per
    /// page, and keys that span pages.
    /// </summary>
    [Theory]
    [InlineData(3_000, 4_200, 200)]
    [InlineData(4_030, 4_100, 70)]
    [InlineData(1_900, 2_100, 100)]
    [InlineData(8_000, 8_300, 40)]
    [InlineData(32_700, 32_768, 69)]
    [InlineData(1, 32_768, 300)]
    public void Keys_near_and_above_the_page_size_round_trip(int shortest, int longest, int count)
    {
        var random = new Random(count);
        var pairs = Enumerable
            .Range(0, count)
            .Select(n =>
                $"{n:D5}".PadRight(
                    Math.Max(5, shortest + (int)((long)(longest - shortest) * n / Math.Max(1, count - 1))),
                    'x'
                )
            )
            .Select(key => new BackendPair(System.Text.Encoding.ASCII.GetBytes(key), new byte[random.Next(200)]))
            .ToArray();
        BackendBucket[] buckets = [new("authUsers", pairs), new("key", pairs.Take(1))];
        Write(buckets);
        using var file = BoltFile.Open(File);
        foreach (var (name, expected) in buckets)
            Assert.Equal(expected.Select(Text), file.Read(name).Select(Text));
    }

    [Fact]
    public void A_truncated_file_is_reported_as_truncated()
    {
        Write(Random(5, 1000));
        using (var stream = new FileStream(File, FileMode.Open))
            stream.SetLength(stream.Length - 4096);
        Assert.Matches(@"truncated \(\d+ of \d+ bytes\)", Fail());
    }

    [Fact]
    public void A_file_in_another_format_is_reported_as_not_an_etcd_snapshot()
    {
        System.IO.File.WriteAllBytes(File, new byte[100_000]);
        Assert.Contains("not an etcd snapshot", Fail(), StringComparison.Ordinal);
        System.IO.File.WriteAllBytes(File, []);
        Assert.Contains("not an etcd snapshot", Fail(), StringComparison.Ordinal);
    }

    [Fact]
    public void One_corrupt_meta_page_is_tolerated()
    {
        Write(Random(6, 10));
        Damage(at: 20);
        using var file = BoltFile.Open(File);
        Assert.Equal(3, file.Buckets.Count());
    }

    [Fact]
    public void Random_corruption_causes_no_exception_other_than_a_StorageException()
    {
        var buckets = Random(7, 400);
        Write(buckets);
        var original = System.IO.File.ReadAllBytes(File);
        var random = new Random(7);
        for (var round = 0; round < 500; round++)
        {
            System.IO.File.WriteAllBytes(File, original);
            for (var i = 0; i < 4; i++)
                Damage(random.Next(original.Length / 4096) * 4096 + random.Next(400));
            try
            {
                using var file = BoltFile.Open(File);
                foreach (var bucket in file.Buckets)
                    _ = file.Read(bucket).Count();
            }
            catch (StorageException e)
            {
                Assert.Contains(File, e.Message, StringComparison.Ordinal);
            }
        }
    }

    /// <summary>
    /// Each branch page references the next branch page 200 times, and the last branch page references an empty leaf.
    /// No keys are out of order, but a traversal would practically never finish.
    /// </summary>
    [Fact]
    public void Branches_that_repeatedly_reference_the_same_page_are_reported_as_corruption()
    {
        const int Branches = 28;
        const ulong Buckets = 2;
        const ulong Empty = 3;
        const ulong Root = Empty + Branches;
        var bucket = new byte[BoltFormat.BucketHeaderBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bucket, Root);
        var image = new byte[(int)(Root + 1) * BoltPage.Bytes];
        for (var transaction = 0UL; transaction < 2; transaction++)
            new BoltMeta(BoltPage.Bytes, Buckets, Root + 1, transaction).Write(At(transaction));
        WritePage(Buckets, BoltFormat.LeafPage, [new("key"u8.ToArray(), bucket, BoltFormat.BucketElement, 0)]);
        WritePage(Empty, BoltFormat.LeafPage, []);
        for (var id = Empty + 1; id <= Root; id++)
            WritePage(id, BoltFormat.BranchPage, Enumerable.Repeat(new BoltElement(default, default, 0, id - 1), 200));
        System.IO.File.WriteAllBytes(File, image);

        using var file = BoltFile.Open(File);
        Assert.Contains(
            "more pages than the file",
            Assert.Throws<StorageException>(() => file.Read("key").Count()).Message,
            StringComparison.Ordinal
        );

        Span<byte> At(ulong id) => image.AsSpan((int)id * BoltPage.Bytes, BoltPage.Bytes);

        void WritePage(ulong id, ushort kind, IEnumerable<BoltElement> elements)
        {
            var page = new BoltPage(kind);
            foreach (var element in elements)
                page.Add(element);
            page.Render(At(id), id);
        }
    }

    /// <summary>
    /// Pages are buffered in memory up to a size limit. The cases cover a file far below that limit, a file just below
    /// it, and a file above it.
    /// </summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(15, 1)]
    [InlineData(20, 2)]
    public void The_pairs_are_enumerated_twice_only_for_a_large_file(int mebibytes, int times)
    {
        var (read, content) = (0, new byte[1 << 20]);
        IEnumerable<BackendPair> Pairs()
        {
            read++;
            for (var i = 0; i < mebibytes; i++)
                yield return new(new[] { (byte)i }, content);
        }
        Write([new("key", Pairs())]);
        Assert.Equal(times, read);
        using var file = BoltFile.Open(File);
        Assert.Equal(mebibytes, file.Read("key").Count());
    }

    public void Dispose() => directory.Dispose();

    string Fail() => Assert.Throws<StorageException>(() => BoltFile.Open(File)).Message;

    void Damage(long at)
    {
        using var stream = new FileStream(File, FileMode.Open);
        stream.Position = at;
        var b = stream.ReadByte();
        stream.Position = at;
        stream.WriteByte((byte)~b);
    }

    void Write(IReadOnlyList<BackendBucket> buckets)
    {
        using var stream = new FileStream(File, FileMode.Create);
        using var layout = BoltImage.Measure(buckets, CancellationToken.None);
        foreach (var piece in BoltImage.Write(buckets, layout))
            stream.Write(piece.Span);
    }

    /// <summary>
    /// Creates three buckets. The first is empty, the second contains a single key-value pair, and the third contains
    /// values that are up to several pages long.
    /// </summary>
    static BackendBucket[] Random(int seed, int count)
    {
        var random = new Random(seed);
        var pairs = new SortedDictionary<string, BackendPair>(StringComparer.Ordinal);
        while (pairs.Count < count)
        {
            var key = new byte[random.Next(1, 40)];
            random.NextBytes(key);
            var value = new byte[random.Next(50) == 0 ? random.Next(20_000) : random.Next(100)];
            random.NextBytes(value);
            pairs[Convert.ToHexString(key)] = new(key, value);
        }
        var sorted = pairs.Values.ToArray();
        return [new("empty", []), new("one", sorted.Take(1)), new("x", sorted)];
    }

    static string Text(BackendPair pair) =>
        Convert.ToHexString(pair.Key.Span) + "=" + Convert.ToHexString(pair.Value.Span);
}
