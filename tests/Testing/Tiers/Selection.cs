using System.Text.Json;

namespace Testing;

/// <summary>Decides which tests a run contains, from their traits. tests/README.md describes the tiers.</summary>
/// <param name="Tier">1, 2 or 3. Tier 2 repeats only those tests of tier 1 that also run in a shard.</param>
/// <param name="Shard">In tier 3, the only shard to run, or <c>null</c> for all tests of all tiers.</param>
public sealed record Selection(int Tier, Shard? Shard = null)
{
    public const string Variable = "TEST_TIER";
    public const string TierTrait = "Tier";
    public const string ShardTrait = "Shard";

    /// <summary>The selection of this process, which is tier 1 unless TEST_TIER is set.</summary>
    public static Selection Current =>
        Parse(Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text ? text : "1");

    public static IReadOnlyList<Selection> Shards { get; } =
    [.. Enum.GetValues<Shard>().Select(shard => new Selection(3, shard))];

    /// <summary>Whether each member with a --memory-budget runs in a cgroup with that limit.</summary>
    public bool EnforcesBudgets =>
        Shard is Testing.Shard.Memory or Testing.Shard.HostileTenants or Testing.Shard.ManyHostileTenants;

    /// <summary>Parses a tier's number or a shard's name.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static Selection Parse(string text) =>
        text is "1" or "2" or "3"
            ? new Selection(int.Parse(text))
            : Shards.FirstOrDefault(shard => shard.ToString() == text)
                ?? throw new FormatException(
                    $"'{text}' is not a tier or a shard. Specify 1, 2, 3 or one of: {string.Join(", ", Shards)}."
                );

    /// <summary>Returns a duration, count or size that is larger in tier 3.</summary>
    public static T Size<T>(T normal, T soak) => Current.Tier == 3 ? soak : normal;

    /// <summary>Returns whether some tier or shard runs a test with these traits.</summary>
    public static bool IsCovered(IReadOnlyDictionary<string, IReadOnlyCollection<string>> traits) =>
        Shards.Concat([new(1), new(2)]).Any(selection => selection.Contains(traits));

    /// <param name="traits">A test's traits, including those of its class and assembly.</param>
    public bool Contains(IReadOnlyDictionary<string, IReadOnlyCollection<string>> traits)
    {
        var shards = traits.GetValueOrDefault(ShardTrait, []);
        if (Shard is { } shard)
            return shards.Contains(shard.ToString());
        var tiers = traits.GetValueOrDefault(TierTrait, []);
        // The tests of tier 1 that have a shard are randomized, and tier 2 gives them new seeds.
        if (Tier == 2 && tiers.Count == 0)
            return shards.Count > 0;
        return tiers.All(tier => int.TryParse(tier, out var number) && number <= Tier);
    }

    /// <summary>Returns the text that <see cref="Parse"/> accepts.</summary>
    public override string ToString() =>
        Shard is { } shard ? JsonNamingPolicy.KebabCaseLower.ConvertName(shard.ToString()) : $"{Tier}";
}
