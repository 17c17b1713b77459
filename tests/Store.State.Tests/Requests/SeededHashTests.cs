using Store.State.Leases;
using Xunit;

namespace Store.State.Tests;

public sealed class SeededHashTests
{
    static readonly int[] Numbers = [.. Enumerable.Range(0, 1_024)];

    [Fact]
    public void Lease_IDs_with_equal_halves_do_not_collide() =>
        AssertSpread(Numbers.Select(half => new LeaseId(half * 0x1_0000_0001).GetHashCode()));

    [Fact]
    public void Keys_with_the_same_default_hash_do_not_collide()
    {
        var keys = Array.ConvertAll(Numbers, bits =>
            Machine.Text(string.Concat($"{bits:b10}".Select(bit => bit == '0' ? "Aa" : "BB")))
        );
        Assert.Single(keys.DistinctBy(key => key.GetHashCode()));
        AssertSpread(keys.Select(SeededHash.Comparer.GetHashCode));
    }

    static void AssertSpread(IEnumerable<int> hashes) => Assert.InRange(hashes.Distinct().Count(), 1_000, 1_024);
}
