using System.Text;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests that startup from a saved index produces the same state as a scan of all rows.</summary>
public sealed class SavedIndexTests
{
    const int Keys = 300;

    /// <summary>Puts, deletes and compactions occur both before and after the index is saved.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [Tier2]
    public void Startup_applies_the_writes_and_compactions_that_happened_after_the_index_was_saved(int seed)
    {
        var random = new Random(seed);
        var machine = new Machine();
        for (var round = 0; round < 12; round++)
        {
            for (var n = 0; n < 200; n++)
                Write(machine, random);
            if (random.Next(2) == 0)
                machine.Engine.Save(machine.State.View.SerializeIndex());
            if (random.Next(3) == 0)
                machine.Compact(
                    random.NextInt64(Math.Max(1, machine.State.View.Compacted.Value), machine.State.View.Revision.Value)
                );
            for (var steps = random.Next(8); steps > 0; steps--)
                machine.State.CompactBatch(50, random.Next(2) == 0 ? null : new(random.Next(200 * (round + 1))));
            AssertSameWithoutSavedIndex(machine);
        }
    }

    [Fact]
    public void Startup_indexes_only_rows_newer_than_the_saved_index_even_during_a_compaction()
    {
        var machine = new Machine();
        for (var n = 0; n < Keys; n++)
            machine.Put($"k{n}", "1");
        machine.Engine.Save(machine.State.View.SerializeIndex());
        machine.Delete("k0");
        machine.Put("k1", "2");
        machine.Reopen();
        Assert.Equal((2, Keys - 1), (machine.View.RowsIndexed, machine.View.KeyCount));

        machine.Compact(machine.View.Revision.Value);
        machine.State.CompactBatch(Keys / 2);
        machine.Reopen();
        Assert.Equal((2, Keys - 1), (machine.View.RowsIndexed, machine.View.KeyCount));
    }

    [Fact]
    public void A_saved_index_that_compaction_has_overtaken_is_ignored()
    {
        var machine = new Machine();
        machine.Put("a", "1");
        machine.Engine.Save(machine.State.View.SerializeIndex());
        machine.Delete("a");
        machine.Put("b", "2");
        machine.Compact(machine.State.View.Revision.Value);
        machine.CompactAll();
        machine.Reopen();
        Assert.Equal(1, machine.State.View.KeyCount);
    }

    [Fact]
    public void A_truncated_saved_index_is_ignored()
    {
        var machine = new Machine();
        for (var n = 0; n < Keys; n++)
            machine.Put($"k{n}", "1");
        machine.Engine.Save(machine.State.View.SerializeIndex().Take(1));
        machine.Reopen();
        Assert.Equal(Keys, machine.State.View.KeyCount);
    }

    static void Write(Machine machine, Random random)
    {
        var key = $"k{random.Next(Keys):D3}";
        if (random.Next(4) == 0)
            machine.Delete(key);
        else
            machine.Put(key, $"{random.Next()}");
    }

    static void AssertSameWithoutSavedIndex(Machine machine)
    {
        machine.Reopen();
        var with = Describe(machine);
        var saved = machine.Engine.ReadSaved().ToArray();
        machine.Engine.Save([]);
        machine.Reopen();
        Assert.Equal(Describe(machine), with);
        machine.Engine.Save(saved.Select(chunk => (ReadOnlyMemory<byte>)chunk));
        machine.Reopen();
    }

    static string Describe(Machine machine)
    {
        var view = machine.View;
        var description = new StringBuilder($"{view.KeyCount} keys, {view.HashKv(default)}");
        for (var revision = Math.Max(1, view.Compacted.Value); revision <= view.Revision.Value; revision += 37)
            description.Append('\n').Append(machine.Dump(revision));
        return description.ToString();
    }
}
