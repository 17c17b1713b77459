namespace Operator.Core.Model;

/// <summary>Combines values that several members or agents report, so that one compromised member cannot raise the
/// result.</summary>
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
