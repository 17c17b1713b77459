namespace Store.State;

/// <summary>
/// When revisions were made: from pairs of revision and time, one a second while there are writes. Within a run both
/// increase, so each is found from the other by binary search. <see cref="Timeline"/> relates the runs.
/// </summary>
/// <example>
/// Pairs (10, 08:00:00), (14, 08:00:01), (15, 09:30:00). Revisions 11 to 14 were made within the second before
/// 08:00:01, and 15 shortly before 09:30:00. At 08:45 the newest revision was 14.
/// </example>
public readonly struct RevisionTimeReader
{
    readonly Func<byte[], byte[], IEnumerable<EngineRow>> scan;

    internal RevisionTimeReader(Func<byte[], byte[], IEnumerable<EngineRow>> scan) => this.scan = scan;

    /// <summary>The first pair at or after the revision; null for a revision of the last second.</summary>
    public TimedRevision? From(Revision revision)
    {
        foreach (var (key, row) in scan(MetaKeys.Time(revision), MetaKeys.EndOf(MetaKeys.Times)))
            return TimedRevision.Decode(new((long)MetaKeys.NumberIn(key)), row);
        return null;
    }

    /// <summary>When the revision was made, to the second. Null when nobody knows.</summary>
    /// <param name="nowMs">For a revision of the last second.</param>
    public long? Of(Revision revision, long nowMs) => Of(From(revision), nowMs);

    /// <param name="pair">What <see cref="From"/> tells of a revision.</param>
    internal static long? Of(TimedRevision? pair, long nowMs) =>
        pair is not { } known ? nowMs
        : known.IsFirst ? null
        : known.TimeMs;

    /// <summary>Stands for a time after now among the results of <see cref="At"/>.</summary>
    public const long Future = long.MaxValue;

    /// <summary>The last pair; null if there is none.</summary>
    /// <param name="newest">The store's current revision.</param>
    public TimedRevision? Last(Revision newest) => LastWhere(Revision.None, newest, static _ => true);

    /// <summary>
    /// The revisions that may have been the newest at a time, to the second: exactly one unless a clock was wrong.
    /// Revision 0 stands for a time before the first pair.
    /// </summary>
    /// <param name="isAge">The time was computed from <paramref name="now"/>.</param>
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
        // The clock may have stepped since the last pair, and it dates the revisions that have no pair yet.
        var current = TimedRevision.After(ends.Count > 0 ? ends[^1].Last : null, newest, now);
        var future = current with { Revision = new(Future), TimeMs = current.TimeMs + 1 };
        ends.AddRange((current, current), (future, future));
        var runs = ends.ConvertAll(run => new ClockRun(
            run.First.TimeMs,
            run.Last.TimeMs,
            run.Last.Revision.Value,
            run.First.Epoch,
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

    /// <param name="holds">True for a prefix of the pairs between the two revisions.</param>
    TimedRevision? LastWhere(Revision from, Revision to, Func<TimedRevision, bool> holds)
    {
        TimedRevision? found = null;
        var (low, high) = (from.Value, to.Value);
        while (low <= high)
        {
            var middle = low + (high - low) / 2;
            if (From(new(middle)) is { } pair && pair.Revision <= to && holds(pair))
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
