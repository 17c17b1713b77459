using System.Diagnostics;

namespace Benchmarks;

/// <summary>An interval between two <see cref="Stopwatch"/> timestamps.</summary>
readonly record struct Period(long Start, long End)
{
    public TimeSpan Duration => Stopwatch.GetElapsedTime(Start, End);

    public bool Overlaps(Period other) => Start < other.End && other.Start < End;
}

/// <summary>Records the long intervals between the occurrences of an event. It is not thread-safe.</summary>
sealed class Gaps
{
    /// <summary>The shortest interval that is recorded. It limits the list to 50 entries per second.</summary>
    static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(20);

    readonly List<Period> gaps = [];
    long last;

    public void Mark()
    {
        var gap = new Period(last, Stopwatch.GetTimestamp());
        if (last != 0 && gap.Duration >= Shortest)
            gaps.Add(gap);
        last = gap.End;
    }

    /// <summary>Returns the intervals of at least 20 ms that overlap the period, longest first.</summary>
    public Period[] During(Period period) => [.. gaps.Where(period.Overlaps).OrderByDescending(gap => gap.Duration)];
}
