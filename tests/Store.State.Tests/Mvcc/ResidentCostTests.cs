using Xunit;

namespace Store.State.Tests;

public sealed class ResidentCostTests
{
    [Fact]
    public void The_only_key_of_a_leaf_is_counted_as_packed_key_recent_key_and_separator()
    {
        const int KeyBytes = 64 << 10;
        const string Letters = "abcdefgh";
        var machine = new Machine();
        foreach (var letter in Letters + Letters)
            machine.Put(new(letter, KeyBytes));

        Assert.Equal(3, machine.View.ResidentBytes / (Letters.Length * KeyBytes));
    }
}
