using Xunit.v3;

namespace Testing;

/// <summary>Moves tests out of tier 1, because they need root, other programs, or more than a few seconds.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class Tier2Attribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Selection.TierTrait, "2")];
}

/// <summary>Moves tests to tier 3, where they run only in the given shard.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SoakAttribute(Shard shard) : Attribute, ITraitAttribute
{
    public Shard Shard => shard;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new(Selection.TierTrait, "3"), new(Selection.ShardTrait, shard.ToString())];
}

/// <summary>Leaves tests in their tier, and also runs them in the given shard with more seeds or load.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class AlsoInSoakAttribute(Shard shard) : Attribute, ITraitAttribute
{
    public Shard Shard => shard;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new(Selection.ShardTrait, shard.ToString())];
}

/// <summary>Assigns a row of a theory to a tier, as the attributes do for methods and classes.</summary>
public static class TheoryRows
{
    public static TRow With<TRow>(this TRow row, ITraitAttribute attribute)
        where TRow : Xunit.TheoryDataRowBase
    {
        foreach (var (name, value) in attribute.GetTraits())
            row.Traits[name] = [value];
        return row;
    }
}
