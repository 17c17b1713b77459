using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Time;

/// <summary>
/// Maps between revisions and wall-clock times. The mapping uses timestamps that are recorded once per second while
/// there are writes. A clock run is a period during which the clock does not jump. Within a run, revisions and times
/// both increase, so lookups in either direction use binary search. <see cref="Timeline"/> resolves times across runs.
/// </summary>
/// <example>
/// Suppose that the timestamps are (10, 08:00:00), (14, 08:00:01) and (15, 09:30:00). Revisions 11 to 14 were then
/// created in the second before 08:00:01, and revision 15 was created shortly before 09:30:00. At 08:45, the current
/// revision was 14.
/// </example>
public readonly struct RevisionTimeReader
{
    readonly Func<byte[], byte[], IEnumerable<EngineRow>> scan;

    internal RevisionTimeReader(Func<byte[], byte[], IEnumerable<EngineRow>> scan) => this.scan = scan;

    /// <summary>
    /// Returns the first timestamp at or after a revision, or <c>null</c> if no such timestamp has been recorded yet.
    /// </summary>
    public TimedRevision? From(Revision revision)
    {
        foreach (var (key, row) in scan(MetaKeys.RevisionTime(revision.Value), MetaKeys.EndOf(MetaKeys.RevisionTimes)))
            return TimedRevision.Decode(new((long)MetaKeys.ReadNumber(key)), row);
        return null;
    }

    /// <summary>
    /// Returns the time at which a revision was created, with one-second precision, or <c>null</c> if it is unknown.
    /// </summary>
    /// <param name="nowMs">The time to report for a recent revision that has no timestamp yet.</param>
    public long? TimeOf(Revision revision, long nowMs) => TimeOf(From(revision), nowMs);

    /// <summary>Returns the time of a revision from its timestamp.</summary>
    /// <param name="pair">The result of <see cref="From"/> for the revision.</param>
    internal static long? TimeOf(TimedRevision? pair, long nowMs) =>
        pair is not { } known ? nowMs
        : known.IsFirst ? null
        : known.TimeMs;

    /// <summary>The value that <see cref="At"/> returns for a time in the future.</summary>
    public const long Future = long.MaxValue;

    /// <summary>Returns the latest timestamp, or <c>null</c> if no timestamp has been recorded.</summary>
    /// <param name="newest">The store's current revision.</param>
    public TimedRevision? Last(Revision newest) => LastWhere(Revision.None, newest, static _ => true);

    /// <summary>
    /// Returns the revisions that may have been current at a given time, with one-second precision. There is exactly
    /// one result unless a clock was wrong. Revision 0 represents a time before the first timestamp.
    /// </summary>
    /// <param name="isAge">Whether the time was computed relative to <paramref name="now"/>.</param>
    /// <param name="newest">The store's current revision.</param>
    public IReadOnlyList<PositionRange> At(long timeMs, bool isAge, Revision newest, ClockReading now)
    {
        List<(TimedRevision First, TimedRevision Last)> ends = [];
        for (
            var next = From(Revision.None);
            next is { } first && first.Revision <= newest;
            next = From(ends[^1].Last.Revision.Next)
        )
            ends.Add((first, LastWhere(first.Revision, newest, pair => pair.Run == first.Run) ?? first));
        // Revisions that have no timestamp yet use the current clock, which may have jumped since the last timestamp
        // was recorded.
        var current = TimedRevision.After(ends.Count > 0 ? ends[^1].Last : null, newest, now);
        var future = current with { Revision = new(Future), TimeMs = current.TimeMs + 1 };
        ends.AddRange((current, current), (future, future));
        var runs = ends.ConvertAll(run => new TimestampRun(
            run.First.TimeMs,
            run.Last.TimeMs,
            run.Last.Revision.Value,
            run.First.Era,
            run.First.OffsetMs
        ));
        var reader = this;
        var found = new Timeline(runs, now.WallMs).Resolve(timeMs, isAge, (index, time) =>
        {
            var (first, last) = ends[index];
            return (reader.LastWhere(first.Revision, last.Revision, pair => pair.TimeMs <= time) ?? first)
                .Revision
                .Value;
        });
        return found.Any(range => range.First != Future)
            ?
            [
                .. found
                    .Where(range => range.First != Future)
                    .Select(range => range with { Last = Math.Min(range.Last, newest.Value) }),
            ]
            : found;
    }

    /// <summary>Returns the last timestamp in a revision range that satisfies a predicate.</summary>
    /// <param name="predicate">
    /// The condition to test. Once it is false for a timestamp, it must be false for all later timestamps in the range.
    /// </param>
    TimedRevision? LastWhere(Revision from, Revision to, Func<TimedRevision, bool> predicate)
    {
        TimedRevision? found = null;
        var low = from.Value;
        var high = to.Value;
        while (low <= high)
        {
            var middle = low + (high - low) / 2;
            if (From(new(middle)) is { } pair && pair.Revision <= to && predicate(pair))
            {
                found = pair;
                low = pair.Revision.Value + 1;
            }
            else
                high = middle - 1;
        }
        return found;
    }
}
