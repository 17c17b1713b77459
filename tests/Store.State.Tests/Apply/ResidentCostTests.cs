using Xunit;

namespace Store.State.Tests;

public sealed class ResidentCostTests
{
    [Fact]
    public void A_key_that_is_alone_in_its_leaf_counts_as_packed_recent_and_separator()
    {
        const int KeyBytes = 64 << 10;
        const string Letters = "abcdefgh";
        var machine = new Machine();
        foreach (var letter in Letters + Letters)
            machine.Put(new(letter, KeyBytes));

        Assert.Equal(3, machine.View.ResidentBytes / (Letters.Length * KeyBytes));
    }
}
