using System.Globalization;

namespace Store.State.Time;

/// <summary>Builds the error message for a time that does not identify a single revision.</summary>
public static class AmbiguousTime
{
    const int MaxListedRevisions = 8;

    /// <summary>Returns a message that lists the revisions to which the time may refer.</summary>
    /// <param name="time">The time as the user specified it.</param>
    /// <param name="revisions">The candidate revisions. 0 denotes a revision before the oldest known time.</param>
    public static string Explain(string time, IReadOnlyList<PositionRange> revisions) =>
        $"{time} is ambiguous because a member's clock was incorrect or was changed. It could refer to "
        + string.Join(" or ", revisions.Take(MaxListedRevisions).Select(Describe))
        + (revisions.Count > MaxListedRevisions ? $" or one of {revisions.Count - MaxListedRevisions} more" : "");

    static string Describe(PositionRange range) =>
        range switch
        {
            { Last: 0 } => "a time before the oldest available revision",
            { First: 0 } => string.Create(CultureInfo.InvariantCulture, $"any revision up to {range.Last}"),
            _ when range.First == range.Last => string.Create(CultureInfo.InvariantCulture, $"revision {range.First}"),
            _ => string.Create(CultureInfo.InvariantCulture, $"any revision from {range.First} to {range.Last}"),
        };
}
