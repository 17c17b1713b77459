using System.Text;
using Xunit;

namespace Store.State.Tests;

/// <summary>A start that finds a saved index comes to the same state as one that reads every row.</summary>
public sealed class SavedIndexTests
{
    const int Keys = 300;

    /// <summary>Puts, deletions and compactions before and after it was saved.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void What_was_written_since_is_added_and_what_was_compacted_is_gone(int seed)
    {
        var random = new Random(seed);
        var machine = new Machine();
        for (var round = 0; round < 12; round++)
        {
            for (var n = 0; n < 200; n++)
                Write(machine, random);
            if (random.Next(2) == 0)
                machine.Engine.Save(machine.State.View.Index());
            if (random.Next(3) == 0)
                machine.Compact(
                    random.NextInt64(Math.Max(1, machine.State.View.Compacted.Value), machine.State.View.Revision.Value)
                );
            for (var steps = random.Next(8); steps > 0; steps--)
                machine.State.CompactSome(50, random.Next(2) == 0 ? null : new(random.Next(200 * (round + 1))));
            AssertSameWithout(machine);
        }
    }

    [Fact]
    public void A_start_reads_only_the_rows_behind_it_also_when_a_compaction_has_not_deleted_them_yet()
    {
        var machine = new Machine();
        for (var n = 0; n < Keys; n++)
            machine.Put($"k{n}", "1");
        machine.Engine.Save(machine.State.View.Index());
        machine.Delete("k0");
        machine.Put("k1", "2");
        machine.Reopen();
        Assert.Equal((2, Keys - 1), (machine.View.RowsIndexed, machine.View.KeyCount));

        machine.Compact(machine.View.Revision.Value);
        machine.State.CompactSome(Keys / 2);
        machine.Reopen();
        Assert.Equal((2, Keys - 1), (machine.View.RowsIndexed, machine.View.KeyCount));
    }

    [Fact]
    public void One_that_a_compaction_has_passed_is_not_used()
    {
        var machine = new Machine();
        machine.Put("a", "1");
        machine.Engine.Save(machine.State.View.Index());
        machine.Delete("a");
        machine.Put("b", "2");
        machine.Compact(machine.State.View.Revision.Value);
        machine.CompactAll();
        machine.Reopen();
        Assert.Equal(1, machine.State.View.KeyCount);
    }

    [Fact]
    public void One_that_is_cut_short_is_not_used()
    {
        var machine = new Machine();
        for (var n = 0; n < Keys; n++)
            machine.Put($"k{n}", "1");
        machine.Engine.Save(machine.State.View.Index().Take(1));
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

    static void AssertSameWithout(Machine machine)
    {
        machine.Reopen();
        var with = Told(machine);
        var saved = machine.Engine.Saved().ToArray();
        machine.Engine.Save([]);
        machine.Reopen();
        Assert.Equal(Told(machine), with);
        machine.Engine.Save(saved.Select(piece => (ReadOnlyMemory<byte>)piece));
        machine.Reopen();
    }

    static string Told(Machine machine)
    {
        var view = machine.View;
        var told = new StringBuilder($"{view.KeyCount} keys, {view.HashKv(default)}");
        for (var revision = Math.Max(1, view.Compacted.Value); revision <= view.Revision.Value; revision += 37)
            told.Append('\n').Append(machine.Dump(revision));
        return told.ToString();
    }
}
