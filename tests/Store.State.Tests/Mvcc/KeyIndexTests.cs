using Google.Protobuf;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Compares the key index with a sorted dictionary. All keys and their metadata must still match after leaf
/// nodes split or merge.
/// </summary>
public sealed class KeyIndexTests
{
    const int RowDigits = 2 * OlderRow.Bytes;

    static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_index_matches_a_sorted_dictionary_after_random_changes(int seed)
    {
        var random = new Random(seed);
        var index = new KeyIndex();
        var model = new SortedDictionary<byte[], (KeyChange Change, string Older)>(Order);
        for (var step = 1; step <= 20_000; step++)
        {
            // Update some keys frequently, so that they accumulate many revisions.
            var isHot = random.Next(5) == 0;
            var key = isHot ? Bytes($"/registry/{(char)('a' + random.Next(26))}") : Key(random);
            var exists = model.TryGetValue(key, out var old);
            if (exists && random.Next(isHot ? 30 : 2) == 0)
            {
                index.Remove(key);
                model.Remove(key);
            }
            else if (exists && old.Older.Length > 0 && random.Next(20) == 0)
            {
                var kept = random.Next(old.Older.Length / RowDigits);
                index.Trim(key, kept);
                model[key] = (old.Change, old.Older[^(kept * RowDigits)..]);
            }
            else
            {
                var (change, keepsHistory) = (Change(random, step), random.Next(20) > 0);
                index.Set(key, change, keepsHistory);
                model[key] = (change, exists && keepsHistory ? old.Older + Hex(old.Change) : "");
            }
            if (random.Next(50) == 0)
                index.Freeze();
            if (step % 1000 != 0)
                continue;
            AssertSame(model, index);
            var chunks = SavedIndex.Serialize(index.Freeze(), step).Select(chunk => chunk.ToArray());
            var read = SavedIndex.Read(chunks, (0, step))!.Value.Index;
            AssertSame(model, read);
            index = step % 3000 == 0 ? read : index;
        }
        foreach (var key in model.Keys.OrderBy(_ => random.Next()).ToList())
        {
            index.Remove(key);
            model.Remove(key);
            if (model.Count % 500 == 0)
                AssertSame(model, index);
        }
        Assert.Equal(new KeyIndex().Memory, index.Memory);
    }

    [Fact]
    public void A_frozen_view_is_not_affected_by_later_changes()
    {
        var index = new KeyIndex();
        for (var n = 0; n < 1000; n++)
            index.Set(
                Bytes($"/a/{n:D4}"),
                new(new(new(2 + n), 0), 2 + n, 1, 0, 5, Tombstone: false),
                keepsHistory: false
            );
        var view = index.Freeze();
        for (var n = 0; n < 1000; n++)
            index.Remove(Bytes($"/a/{n:D4}"));
        Assert.Equal((1000, 0), (view.Live, index.Root.Live));
        Assert.Equal("/a/0500"u8.ToArray(), IndexReader.Find(view, "/a/0500"u8)!.Value.Key);
    }

    [Fact]
    public void Megabyte_sized_keys_do_not_slow_down_writes_to_neighboring_keys()
    {
        var index = new KeyIndex();
        var change = new KeyChange(new(new(2), 0), 2, 1, 0, 5, Tombstone: false);
        for (var n = 0; n < 300; n++)
            index.Set(
                [.. Bytes($"{n % 100:D3}"), .. new byte[n % 10 == 0 ? 1_000_000 : n / 100]],
                change,
                keepsHistory: false
            );
        Update();
        Update();
        var before = index.ReplacedBytes;
        Update();
        Assert.InRange(index.ReplacedBytes - before, 0, 90 * 64_000);

        void Update()
        {
            for (var n = 0; n < 100; n++)
            {
                index.Freeze();
                if (n % 10 != 0)
                    index.Set(Bytes($"{n:D3}"), change, keepsHistory: false);
            }
        }
    }

    [Fact]
    public void A_50_byte_key_uses_less_than_32_bytes_and_no_object()
    {
        const int keys = 100_000;
        var random = new Random(1);
        var written = new KeyIndex();
        for (var n = 2; n < keys + 2; n++)
        {
            var key = Bytes($"/registry/pods/namespace-{random.Next(100):D3}/workload-{random.NextInt64() >> 15:x12}");
            written.Set(key, new(new(new(n), 0), n, 1, 0, 512, Tombstone: false), keepsHistory: false);
        }

        var chunks = SavedIndex.Serialize(written.Freeze(), keys).Select(chunk => chunk.ToArray()).ToList();
        var before = GC.GetAllocatedBytesForCurrentThread();
        var read = SavedIndex.Read(chunks, (0, keys))!.Value.Index;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 * keys);
        Assert.Equal(keys, read.Root.Live);
        Assert.All([written, read], index => Assert.InRange(index.Memory.Bytes, 0, 32 * keys));
    }

    [Fact]
    public void Hidden_spans_are_left_out_of_lookups_counts_and_walks()
    {
        var index = new KeyIndex();
        for (var n = 0; n < 1000; n++)
            index.Set(Bytes($"{n:D3}"), new(new(new(2), 0), 2, 1, 0, 5, Tombstone: false), keepsHistory: false);
        KeySpan[] hidden = [Span("\0", "010"), Span("100", "300"), Span("300", "301"), new(Machine.Text("900"), null)];
        var root = index.Root with { Hidden = hidden };
        var found = new CollectingVisitor([]);

        IndexReader.Walk(root, new("005"u8, [0]), 2, descending: true, ref found);

        var expected = Enumerable
            .Range(10, 890)
            .Where(n => n is < 100 or > 300)
            .Reverse()
            .Select(n => Bytes($"{n:D3}"));
        Assert.Equal(expected, found.Found.Select(entry => entry.Key));
        Assert.Equal(50 + 99, IndexReader.Count(root, new("050"u8, "400"u8), 2));
        Assert.Equal(
            (false, true),
            (IndexReader.Find(root, "300"u8).HasValue, IndexReader.Find(root, "301"u8).HasValue)
        );

        static KeySpan Span(string from, string to) => new(ByteString.CopyFromUtf8(from), ByteString.CopyFromUtf8(to));
    }

    static string Hex(KeyChange change)
    {
        var row = new byte[OlderRow.Bytes];
        new OlderRow(change.Id, change.Tombstone).Write(row);
        return Convert.ToHexString(row);
    }

    static void AssertSame(SortedDictionary<byte[], (KeyChange Change, string Older)> model, KeyIndex index)
    {
        var all = new CollectingVisitor([]);
        IndexReader.Walk(index.Root, new([], [0]), 0, descending: false, ref all);
        Assert.Equal(model.Keys, all.Found.Select(entry => entry.Key), (a, b) => Order.Compare(a, b) == 0);
        Assert.Equal(
            model.Values,
            all.Found.Select(entry => (entry.Change, Convert.ToHexString(entry.Older.Bytes))),
            EqualityComparer<(KeyChange, string)>.Default
        );
        Assert.Equal(model.Values.Count(value => !value.Change.Tombstone), index.Root.Live);
        Assert.Equal(model.Count, index.Root.Entries);
        var (from, to) = (Bytes("/registry/b"), Bytes("/registry/pods/c"));
        Assert.Equal(
            model.Keys.LongCount(key => Order.Compare(key, from) >= 0 && Order.Compare(key, to) < 0),
            IndexReader.CountEntries(index.Root, new(from, to))
        );
        foreach (var (key, (change, _)) in model)
            Assert.Equal(change, index.Find(key)!.Value.Change, (a, b) => a == b);
    }

    /// <summary>
    /// Returns a random key. A small alphabet and varying lengths produce shared prefixes and keys that are prefixes of
    /// other keys.
    /// </summary>
    static byte[] Key(Random random)
    {
        var directory = Bytes(
            random.Next(4) switch
            {
                0 => "",
                1 => "/registry/pods/",
                2 => "/registry/",
                _ => "z",
            }
        );
        var rest = new byte[random.Next(directory.Length == 0 ? 1 : 0, 6)];
        if (random.Next(200) == 0)
            return [.. directory, .. rest, .. new byte[20_000]];
        for (var at = 0; at < rest.Length; at++)
            rest[at] = (byte)(random.Next(8) == 0 ? 255 : 'a' + random.Next(5));
        return [.. directory, .. rest];
    }

    static KeyChange Change(Random random, int step)
    {
        RowId id = new(new(step + 1), random.Next(3) == 0 ? random.Next(200) : 0);
        return random.Next(5) == 0
            ? new(id, 0, 0, 0, 0, Tombstone: true)
            : new(
                id,
                random.NextInt64(1, step + 2),
                random.NextInt64(1, 1L << 40),
                random.Next(3) == 0 ? random.NextInt64() : 0,
                random.Next(1 << 20),
                Tombstone: false
            );
    }

    static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    readonly struct CollectingVisitor(List<KeyEntry> found) : IEntryVisitor
    {
        public List<KeyEntry> Found => found;

        public bool Visit(in KeyEntry entry)
        {
            found.Add(entry);
            return true;
        }
    }
}
