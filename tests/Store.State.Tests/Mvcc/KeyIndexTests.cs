using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Compares the packed key index with a sorted dictionary. All keys and their metadata must still match after leaf
/// nodes split, merge or change their common prefix.
/// </summary>
[Collection<MemoryMeasurements>]
public sealed class KeyIndexTests
{
    static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Tier2]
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
            if (random.Next(isHot ? 30 : 3) == 0)
            {
                index.Remove(key);
                model.Remove(key);
                continue;
            }
            var older =
                index.Find(key) is { } old && random.Next(20) > 0
                    ? old.Older.With(new(old.Id, old.Tombstone))
                    : default;
            var change = Change(random, step);
            index.Set(key, change, older);
            model[key] = (change, Convert.ToHexString(older.Bytes));
            if (random.Next(50) == 0)
                index.Freeze();
            if (step % 1000 != 0)
                continue;
            AssertSame(model, index);
            var chunks = SavedIndex.Serialize(index.Freeze(), step).Select(chunk => chunk.ToArray());
            var read = new KeyIndex();
            read.Load(SavedIndex.Read(chunks, (0, step))!.Value.Leaves);
            AssertSame(model, read);
        }
        AssertSame(model, index);
    }

    [Fact]
    public void A_frozen_view_is_not_affected_by_later_changes()
    {
        var index = new KeyIndex();
        for (var n = 0; n < 1000; n++)
            index.Set(Bytes($"/a/{n:D4}"), new(new(new(2 + n), 0), 2 + n, 1, 0, 5, Tombstone: false), default);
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
            index.Set([.. Bytes($"{n % 100:D3}"), .. new byte[n % 10 == 0 ? 1_000_000 : n / 100]], change, default);
        Update();
        var before = GC.GetAllocatedBytesForCurrentThread();
        Update();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 90 * 64_000);

        void Update()
        {
            for (var n = 0; n < 100; n++)
            {
                index.Freeze();
                if (n % 10 != 0)
                    index.Set(Bytes($"{n:D3}"), change, default);
            }
        }
    }

    [Fact]
    public void A_command_with_many_changes_does_not_copy_unchanged_keys()
    {
        var index = new KeyIndex();
        var change = new KeyChange(new(new(2), 0), 2, 1, 0, 5, Tombstone: false);
        for (var n = 0; n < 40_000; n++)
            index.Set([.. Bytes($"{n:D5}"), .. new byte[400]], change, default);
        var before = SavedIndex.Leaves(index.Freeze()).ToHashSet();
        for (var n = 0; n < 20_000; n++)
            index.Set("hot"u8, change, default);
        Assert.InRange(SavedIndex.Leaves(index.Root).Count(before.Contains), before.Count / 2, before.Count);
    }

    /// <summary>
    /// Loading allocates almost nothing except the index, so the number of allocated bytes approximates the size of the
    /// index.
    /// </summary>
    [Fact]
    public void A_50_byte_key_uses_less_than_50_bytes_and_no_separate_object()
    {
        const int keys = 100_000;
        var random = new Random(1);
        var written = new KeyIndex();
        for (var n = 2; n < keys + 2; n++)
        {
            var key = Bytes($"/registry/pods/namespace-{random.Next(100):D3}/workload-{random.NextInt64() >> 15:x12}");
            written.Set(key, new(new(new(n), 0), n, 1, 0, 512, Tombstone: false), default);
        }

        var chunks = SavedIndex.Serialize(written.Freeze(), keys).Select(chunk => chunk.ToArray()).ToList();
        var before = GC.GetAllocatedBytesForCurrentThread() - chunks.Sum(chunk => chunk.Length);
        var leaves = SavedIndex.Read(chunks, (0, keys))!.Value.Leaves;
        var read = new KeyIndex();
        read.Load(leaves);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50 * keys);
        Assert.Equal(keys, read.Root.Live);
        Assert.InRange(leaves.Count, 1, keys / 32);
    }

    /// <summary>
    /// Many separate long-lived arrays would fragment the heap as they are freed. The garbage collector can compact the
    /// heap only during a blocking collection.
    /// </summary>
    [Fact]
    public void Randomly_updated_keys_are_stored_in_few_slabs_with_little_wasted_space()
    {
        const int keys = 100_000;
        var random = new Random(1);
        var index = new KeyIndex();
        for (var n = 2; n < 5 * keys; n++)
        {
            index.Set(Bytes($"/k/{random.Next(keys):D6}"), new(new(new(n), 0), n, 1, 0, 5, Tombstone: false), default);
            if (n % 50 == 0)
                index.Freeze();
        }

        var packed = SavedIndex.Leaves(index.Root).Select(leaf => leaf.Packed).ToList();
        var arrays = packed.Select(leaf => leaf.Memory).Distinct().ToList();
        var live = packed.Sum(leaf => leaf.Bytes.Length);
        Assert.InRange(arrays.Count, 1, packed.Count / 10);
        Assert.InRange(arrays.Sum(array => array.Length), live, live * 3 / 2);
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
