namespace Operator.Core.Model;

/// <summary>Combines values that several members or agents report, so that one compromised member cannot raise the
/// result.</summary>
static class Median
{
    /// <summary>
    /// Returns the lower median, or zero if there are no values. The maximum is not used, because a single compromised
    /// member could control it.
    /// </summary>
    public static long Of(IEnumerable<long> numbers)
    {
        var sorted = numbers.Order().ToList();
        return sorted.Count == 0 ? 0 : sorted[(sorted.Count - 1) / 2];
    }
}
