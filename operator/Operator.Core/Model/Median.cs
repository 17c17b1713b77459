namespace Operator.Core;

/// <summary>Numbers that several members, or several agents, tell of the same thing.</summary>
static class Median
{
    /// <summary>One that at least half of them have reached. The highest would be whatever a single one says that
    /// somebody has taken over. Zero when nobody tells any.</summary>
    public static long Of(IEnumerable<long> numbers)
    {
        var sorted = numbers.Order().ToList();
        return sorted.Count == 0 ? 0 : sorted[(sorted.Count - 1) / 2];
    }
}
