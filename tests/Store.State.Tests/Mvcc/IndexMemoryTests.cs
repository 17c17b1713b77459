using System.Runtime.CompilerServices;
using System.Text;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests that the nodes of the key index are freed, but never while a reader can reach them.</summary>
[Collection<MemoryMeasurements>]
public sealed class IndexMemoryTests
{
    const int Keys = 5_000;

    readonly KeyIndex index = new();
    long revision = 1;

    [Fact]
    public void An_old_root_retains_one_copy_of_the_index_until_it_is_unreachable()
    {
        HoldWhileRewriting();
        Collect();

        Assert.InRange(index.RetainedBytes, 0, 1 << 20);
    }

    [Fact]
    public void Replaced_nodes_are_freed_although_the_writer_allocates_no_objects()
    {
        var keys = Enumerable.Range(0, Keys).Select(KeyOf).ToList();
        var most = 0L;
        for (var round = 0; round < 20; round++)
        {
            foreach (var key in keys)
                index.Set(key, ChangeAt(++revision), keepsHistory: false);
            most = Math.Max(most, index.RetainedBytes);
        }

        Assert.InRange(most, 0, index.ReplacedBytes / 4);
    }

    [Fact]
    public void An_unreachable_index_is_freed_with_its_histories()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        var before = ProcessIndexes.Bytes;

        Assert.InRange(FillAnotherIndex(), before + 1_000_000, long.MaxValue);
        GC.Collect();
        GC.WaitForPendingFinalizers();

        Assert.InRange(ProcessIndexes.Bytes, 0, before);
    }

    [Fact]
    public async Task Entries_stay_readable_on_other_threads_after_their_root_is_dropped()
    {
        Rewrite();
        var latest = new StrongBox<IndexRoot>(index.Freeze());
        var isWriting = true;
        var reader = Task.Run(() =>
        {
            var reads = 0;
            for (var random = new Random(1); Volatile.Read(ref isWriting); reads++)
            {
                var key = KeyOf(random.Next(Keys));
                var entry = IndexReader.Find(Volatile.Read(ref latest).Value, key)!.Value;
                GC.Collect(0);
                Thread.Yield();
                Assert.Equal(key, entry.Key);
                Assert.Equal(
                    entry.Main - Keys * entry.Older.Count,
                    entry.Older.Count > 0 ? entry.Older[0].Main : entry.Main
                );
            }
            return reads;
        });

        for (var n = 0; n < 12 * Keys; n++)
        {
            index.Set(KeyOf(n % Keys), ChangeAt(++revision), keepsHistory: true);
            Volatile.Write(ref latest, new StrongBox<IndexRoot>(index.Freeze()));
        }
        Volatile.Write(ref isWriting, false);

        Assert.InRange(await reader, 1, int.MaxValue);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    void HoldWhileRewriting()
    {
        Rewrite();
        var (held, bytes) = (index.Freeze(), index.Memory.Bytes);
        for (var round = 0; round < 10; round++)
            Rewrite();
        Collect();

        // The version also holds what was replaced before its write cycle ended.
        Assert.InRange(index.RetainedBytes, bytes, bytes + (2 << 20) + (1 << 16));
        for (var n = 0; n < Keys; n++)
            Assert.Equal(
                (2 + n, 0),
                IndexReader.Find(held, KeyOf(n)) is { } entry ? (entry.Main, entry.Older.Count) : default
            );
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    static long FillAnotherIndex()
    {
        var other = new KeyIndex();
        for (var n = 0; n < 12 * Keys; n++)
            other.Set(KeyOf(n % Keys), ChangeAt(2 + n), keepsHistory: true);
        return ProcessIndexes.Bytes;
    }

    void Rewrite()
    {
        for (var n = 0; n < Keys; n++)
            index.Set(KeyOf(n), ChangeAt(++revision), keepsHistory: true);
    }

    void Collect()
    {
        index.Freeze();
        GC.Collect();
        for (var step = 0; step < 100; step++)
            index.Sweep();
    }

    static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes($"/registry/pods/{number:D5}");

    static KeyChange ChangeAt(long main) => new(RowId.FirstOf(main), main, 1, 0, 5, Tombstone: false);
}
