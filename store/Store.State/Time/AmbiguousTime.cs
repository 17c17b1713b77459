using System.Globalization;

namespace Store.State;

/// <summary>The error text for a time that does not identify one revision.</summary>
public static class AmbiguousTime
{
    const int ListedMax = 8;

    /// <param name="time">As it was requested.</param>
    /// <param name="revisions">The candidates; 0 is a revision before the oldest known time.</param>
    public static string Explain(string time, IReadOnlyList<PositionRange> revisions) =>
        $"{time} is ambiguous, because a member's clock was wrong or was changed. It may be "
        + string.Join(" or ", revisions.Take(ListedMax).Select(Describe))
        + (revisions.Count > ListedMax ? $" or one of {revisions.Count - ListedMax} more" : "");

    static string Describe(PositionRange range) =>
        range switch
        {
            { Last: 0 } => "before the oldest available revision",
            { First: 0 } => string.Create(CultureInfo.InvariantCulture, $"any revision up to {range.Last}"),
            _ when range.First == range.Last => string.Create(CultureInfo.InvariantCulture, $"revision {range.First}"),
            _ => string.Create(CultureInfo.InvariantCulture, $"any revision from {range.First} to {range.Last}"),
        };
}
