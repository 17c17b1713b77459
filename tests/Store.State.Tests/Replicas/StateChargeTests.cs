using Store.Protocol;
using Store.State.StateMachines;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests what keys count toward the state limit at each feature level.</summary>
public sealed class StateChargeTests
{
    const int Keys = 2_000;

    static readonly StateOptions Options = new() { MaxResidentBytes = 3 << 20, FirstLevelResidentBytes = 1 << 20 };

    [Fact]
    public void The_first_level_charges_the_nominal_size_against_its_own_limit()
    {
        var view = Fill(FeatureLevels.First, n => $"/registry/events/default/web-{n:D5}").View;

        Assert.Equal((1 << 20, view.NominalBytes), (view.Limits.StateBytes, view.ResidentBytes));
    }

    [Fact]
    public void Keys_with_a_common_prefix_are_charged_a_fraction_of_their_size()
    {
        var view = Fill(FeatureLevels.LargeState, n => $"/registry/events/default/web-{n:D5}").View;

        Assert.Equal(3 << 20, view.Limits.StateBytes);
        Assert.InRange(view.ResidentBytes, view.UsedBytes, view.NominalBytes / 3);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 500)]
    [InlineData(3_000, 0)]
    public void Deleting_every_key_fits_the_second_half_and_a_compaction_frees_the_charge(int shared, int own)
    {
        var machine = Fill(FeatureLevels.LargeState, n => $"{new string('s', shared)}{n:x3}{new string('o', own)}");
        var charged = machine.View.ResidentBytes;
        Assert.InRange(machine.View.IndexBytes, 0, charged);

        machine.Revoke(1);
        Assert.InRange(machine.View.UsedBytes, 0, charged * 7 / 4);
        machine.Compact(machine.View.Revision.Value);
        machine.CompactAll();

        Assert.InRange(machine.View.ResidentBytes, 0, charged / 16);
        Assert.Equal(0, machine.View.HistoryBytes);
    }

    static Machine Fill(uint level, Func<int, string> keyOf)
    {
        var machine = new Machine(Options with { NewClusterLevel = level });
        machine.Grant(1);
        for (var n = 0; n < Keys; n++)
            machine.Put(keyOf(n), lease: 1);
        return machine;
    }
}
