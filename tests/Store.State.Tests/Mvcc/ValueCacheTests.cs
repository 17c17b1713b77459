using Xunit;

namespace Store.State.Tests;

public sealed class ValueCacheTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(5_000)]
    [InlineData(400_000)]
    public void It_keeps_its_budget_and_gives_a_row_as_it_was_or_not_at_all(int budget)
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
    public void A_row_that_is_read_stays_while_many_others_come_and_go()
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
    public void The_first_write_after_a_large_deletion_lets_only_a_few_slabs_go()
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

    /// <summary>Each small event would keep a slab of its own, long after the cache has let it go.</summary>
    [Fact]
    public void Events_leave_the_memory_when_reads_have_turned_the_cache_over()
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

    /// <summary>The garbage collector would walk them at each of its full runs, and move each new one twice.</summary>
    [Fact]
    public void No_object_stands_for_a_row()
    {
        var (cache, row) = (new ValueCache(64 << 20), new byte[40]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var n = 1; n <= 100_000; n++)
            cache.AddCopy(new(new(n), 0), row);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before - cache.Bytes, 0, 100_000);
    }
}
