using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

public sealed class ValueCacheTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(5_000)]
    [InlineData(400_000)]
    public void The_cache_stays_within_its_budget_and_never_returns_a_modified_row(int budget)
    {
        var random = new Random(budget);
        var cache = new ValueCache(budget);
        var rows = new List<(RowId Id, byte[] Bytes)>();
        for (var n = 1; n <= 20_000; n++)
        {
            var row = new byte[1 + random.Next(random.Next(50) == 0 ? budget + 50 : 300)];
            random.NextBytes(row.AsSpan(0, Math.Min(row.Length, 16)));
            rows.Add((new(new(n), random.Next(3)), row));
            cache.AddCopy(rows[^1].Id, row);
            Assert.Equal(RowSlab.SpaceFor(row.Length) <= budget, cache.Find(rows[^1].Id) is not null);
            Assert.InRange(cache.Bytes, 0, budget);

            var (id, bytes) = rows[^random.Next(1, rows.Count + 1)];
            var found = random.Next(2) == 0 ? cache.Find(id) : cache.Supersede(id);
            Assert.True(found is null || found.Value.Span.SequenceEqual(bytes));
            if (rows.Count > 200)
                rows.RemoveAt(0);
        }
    }

    [Fact]
    public void A_frequently_read_row_is_not_evicted()
    {
        var cache = new ValueCache(100_000);
        for (var n = 1; n <= 10_000; n++)
        {
            cache.AddCopy(new(new(n), 0), new byte[100]);
            Assert.NotNull(cache.Find(new(new(1), 0)));
        }
        Assert.Null(cache.Find(new(new(2), 0)));
    }

    [Fact]
    public void The_first_write_after_a_large_deletion_releases_only_a_few_slabs()
    {
        var (cache, row) = (new ValueCache(16 << 20), new byte[1_000]);
        for (var n = 1; n <= 15_000; n++)
            cache.AddCopy(new(new(n), 0), row);
        for (var n = 1; n <= 15_000; n++)
            cache.Supersede(new(new(n), 0));
        var before = cache.Bytes;
        cache.AddCopy(new(new(20_000), 0), row);
        Assert.InRange(before - cache.Bytes, 1, 1 << 20);
    }

    /// <summary>
    /// If the events stayed in memory, each small event would keep a whole memory slab alive long after the cache had
    /// released that slab.
    /// </summary>
    [Fact]
    public void Events_are_evicted_from_memory_when_reads_have_cycled_the_cache()
    {
        var machine = new Machine(new() { ValueCacheBytes = 100_000, EventTailBytes = 20_000 });
        for (var n = 0; n < 200; n++)
            machine.Put($"large{n}", new string('v', 2_000));
        var first = machine.Put("small").Revision;
        for (var round = 0; round < 3; round++)
        {
            machine.Range("large", "largf");
            machine.Put("small");
        }
        Assert.False(machine.View.Events.InMemory(first));
    }

    /// <summary>
    /// With one object per row, the garbage collector would trace every row in each full collection and copy each new
    /// row twice.
    /// </summary>
    [Fact]
    public void The_cache_does_not_allocate_an_object_per_row()
    {
        var (cache, row) = (new ValueCache(64 << 20), new byte[40]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var n = 1; n <= 100_000; n++)
            cache.AddCopy(new(new(n), 0), row);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before - cache.Bytes, 0, 100_000);
    }
}
