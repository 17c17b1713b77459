namespace Store.State.Time;

/// <summary>
/// Maps a time to a position, such as a revision, in a history whose timestamps may come from incorrect clocks. Only
/// the order of the positions is reliable. If the time could refer to several positions, all of them are returned. See
/// docs/design/clocks.md.
/// </summary>
/// <param name="runs">The clock runs, ordered by position.</param>
/// <param name="nowMs">The current time, in milliseconds since the Unix epoch.</param>
public sealed class Timeline(IReadOnlyList<TimestampRun> runs, long nowMs)
{
    /// <summary>The resolution of recorded times. Smaller differences between two clocks are ignored.</summary>
    public const long ToleranceMs = 2_000;

    /// <summary>
    /// The threshold below which a clock jump is treated as clock skew. Skew makes a time ambiguous only if the time is
    /// close to the jump.
    /// </summary>
    public const long MaxSkewMs = 60_000;

    /// <summary>
    /// The plausibility limit for timestamps. A timestamp is considered incorrect if it is more than this far in the
    /// future or this far before the start of the history.
    /// </summary>
    public const long ImplausibleMs = 7 * TimeSpan.MillisecondsPerDay;

    const long NearSkewMs = 2 * MaxSkewMs;

    /// <summary>
    /// Returns the ranges of positions to which the time may refer, in order. There is always at least one range.
    /// </summary>
    /// <param name="isAge">
    /// Whether the time was given relative to now. A relative time is interpreted only according to the current clock.
    /// </param>
    /// <param name="positionAt">
    /// Given a run index and a time within that run, returns the last position recorded at or before that time.
    /// </param>
    public IReadOnlyList<PositionRange> Resolve(long timeMs, bool isAge, Func<int, long, long> positionAt)
    {
        var shifts = Shifts(timeMs, ignoresSkew: !isAge && !IsNearSkew(timeMs));
        var found = FindByCorrectedTime(Plausible(shifts, timeMs), timeMs, positionAt);
        if (!isAge)
            AddByRecordedTime(found, shifts, timeMs, positionAt);
        return [.. found.Distinct().OrderBy(range => (range.First, range.Last))];
    }

    /// <summary>
    /// Returns the last timestamp of each run, adjusted to the current clock. The element is <c>null</c> for a run
    /// whose timestamps are known to be incorrect.
    /// </summary>
    public long?[] CorrectedTimes()
    {
        var times = new long?[runs.Count];
        foreach (var run in Plausible(Shifts(nowMs, ignoresSkew: true), nowMs))
            times[run.Index] = run.LastMs;
        return times;
    }

    /// <summary>
    /// Returns ordered, disjoint periods that cover every time for which <see cref="Resolve"/> finds more than one
    /// position. The periods may also include unambiguous times.
    /// </summary>
    public List<(long FromMs, long UntilMs)> AmbiguousPeriods()
    {
        List<(long FromMs, long UntilMs)> merged = [];
        foreach (var (from, until) in FindAmbiguousPeriods().Order())
        {
            if (merged is [.., var last] && from <= last.UntilMs)
                merged[^1] = (last.FromMs, Math.Max(last.UntilMs, until));
            else
                merged.Add((from, until));
        }
        return merged;
    }

    IEnumerable<(long FromMs, long UntilMs)> FindAmbiguousPeriods()
    {
        var shifts = Shifts(nowMs, ignoresSkew: true);
        var corrected = Plausible(shifts, nowMs);
        var (ahead, behind) = OutOfOrder(corrected);
        for (var i = 1; i < corrected.Count; i++)
        {
            var before = corrected[i - 1];
            var after = corrected[i];
            if (ahead[i] || behind[i - 1] || after.Index > before.Index + 1 || after.FirstMs < before.LastMs)
                yield return (Math.Min(before.LastMs, after.FirstMs), Math.Max(before.LastMs, after.FirstMs));
        }
        foreach (var (from, until, _) in AmbiguousOutages(shifts))
            yield return (from, until);
        if (corrected is [.., var newest] && (newest.Index < runs.Count - 1 || behind[^1]))
            yield return (newest.LastMs, Math.Max(newest.LastMs, nowMs));
        for (var i = 0; i < runs.Count; i++)
        {
            if (shifts[i] != 0)
                yield return (runs[i].FirstMs, Math.Max(runs[i].LastMs, EndOf(i)));
            if (FollowsSkew(i))
                yield return (runs[i].FirstMs - NearSkewMs, runs[i].FirstMs + NearSkewMs);
        }
    }

    /// <summary>
    /// Returns the latest time at which the clock of a run is known to have been in use. The time is expressed
    /// according to that clock.
    /// </summary>
    long EndOf(int index) =>
        StepBefore(index + 1) is { } step ? runs[index + 1].FirstMs - step : runs[index].LastMs + 1;

    /// <summary>
    /// Returns the offset to add to the timestamps of each run. The offset compensates for the clock jumps that were
    /// measured after the run.
    /// </summary>
    long[] Shifts(long timeMs, bool ignoresSkew)
    {
        Dictionary<uint, long> current = [];
        // Within each era, use the most recent plausible clock as the reference.
        var past = runs.Where(run => run.FirstMs <= Horizon(timeMs)).ToList();
        var earliest =
            past is [var first, ..] && first.FirstMs <= nowMs ? first.FirstMs - ImplausibleMs : long.MinValue;
        foreach (var run in past.Where(run => run.LastMs >= earliest))
            current[run.Era] = run.OffsetMs;
        return
        [
            .. runs.Select(run => current.GetValueOrDefault(run.Era, run.OffsetMs) - run.OffsetMs)
                .Select(shift => ignoresSkew && IsSkew(shift) ? 0 : shift),
        ];
    }

    static bool IsSkew(long stepMs) => stepMs is > -MaxSkewMs and < MaxSkewMs;

    long Horizon(long timeMs) => Math.Max(nowMs, timeMs) + ImplausibleMs;

    /// <summary>Returns the measured clock jump before a run, or <c>null</c> if it is unknown.</summary>
    long? StepBefore(int index) =>
        index > 0 && index < runs.Count && runs[index].Era == runs[index - 1].Era
            ? runs[index].OffsetMs - runs[index - 1].OffsetMs
            : null;

    bool FollowsSkew(int index) => StepBefore(index) is { } step and not 0 && IsSkew(step);

    bool IsNearSkew(long timeMs) =>
        Enumerable.Range(0, runs.Count).Any(i => FollowsSkew(i) && Math.Abs(runs[i].FirstMs - timeMs) < NearSkewMs);

    List<CorrectedRun> Plausible(long[] shifts, long timeMs)
    {
        var all = runs.Select((run, i) => new CorrectedRun(i, run.FirstMs + shifts[i], run.LastMs + shifts[i]))
            .ToList();
        var past = all.FindAll(run => run.FirstMs <= Horizon(timeMs));
        // If all recorded times are in the future, assume that the current clock is incorrect.
        if (past is not [var first, ..])
            return all;
        if (timeMs >= first.FirstMs)
            past.RemoveAll(run => run.LastMs < first.FirstMs - ImplausibleMs);
        return past;
    }

    /// <summary>
    /// Finds every position at which the corrected timestamps pass from before the requested time to after it.
    /// </summary>
    List<PositionRange> FindByCorrectedTime(List<CorrectedRun> corrected, long timeMs, Func<int, long, long> positionAt)
    {
        var (ahead, behind) = OutOfOrder(corrected);
        List<PositionRange> found = [];
        for (var i = 0; i <= corrected.Count; i++)
        {
            if (i < corrected.Count && corrected[i] is var run && run.FirstMs <= timeMs)
            {
                if (timeMs < run.LastMs)
                    found.Add(
                        PositionRange.Single(positionAt(run.Index, timeMs - run.FirstMs + runs[run.Index].FirstMs))
                    );
            }
            else if (i == 0 || corrected[i - 1].LastMs <= timeMs)
                found.Add(Gap(i));
        }
        return found;

        // Include adjacent runs with unreliable timestamps in the range, because they may have been written either
        // before or after the requested time.
        PositionRange Gap(int next)
        {
            var previous = next - 1;
            while (previous >= 0 && behind[previous])
                previous--;
            while (next < corrected.Count && ahead[next])
                next++;
            var last = (next < corrected.Count ? corrected[next].Index : runs.Count) - 1;
            return new(
                previous < 0 ? 0 : runs[corrected[previous].Index].LastPosition,
                last < 0 ? 0 : runs[last].LastPosition
            );
        }
    }

    /// <summary>
    /// Finds the runs whose timestamps are out of order. A run is ahead if its start time is after that of a later run.
    /// A run is behind if its end time is before that of an earlier run.
    /// </summary>
    static (bool[] Ahead, bool[] Behind) OutOfOrder(List<CorrectedRun> corrected)
    {
        var ahead = new bool[corrected.Count];
        var behind = new bool[corrected.Count];
        var earliest = long.MaxValue;
        var latest = long.MinValue;
        for (var (i, j) = (0, corrected.Count - 1); j >= 0; i++, j--)
        {
            behind[i] = corrected[i].LastMs + ToleranceMs < latest;
            latest = Math.Max(latest, corrected[i].LastMs);
            ahead[j] = corrected[j].FirstMs - ToleranceMs > earliest;
            earliest = Math.Min(earliest, corrected[j].FirstMs);
        }
        return (ahead, behind);
    }

    /// <summary>
    /// Adds the positions whose uncorrected timestamps match the requested time. A clock jump does not reveal whether
    /// the old or the new clock was correct, so both interpretations are valid.
    /// </summary>
    void AddByRecordedTime(List<PositionRange> found, long[] shifts, long timeMs, Func<int, long, long> positionAt)
    {
        for (var i = 0; i < runs.Count; i++)
        {
            var run = runs[i];
            if (shifts[i] == 0 || timeMs < run.FirstMs || timeMs >= EndOf(i))
                continue;
            if (shifts[i] > ImplausibleMs)
                found.Remove(PositionRange.Single(0));
            found.Add(PositionRange.Single(timeMs < run.LastMs ? positionAt(i, timeMs) : run.LastPosition));
        }
        foreach (var (from, until, positions) in AmbiguousOutages(shifts))
            if (from <= timeMs && timeMs < until)
                found.Add(positions);
        // A forward clock jump skipped the requested time, so the time may refer to any position.
        if (found is [{ Last: 0 }] && runs is [var first, ..] && shifts[0] > 0 && timeMs >= first.FirstMs)
            found[0] = new(0, runs[^1].LastPosition);
    }

    /// <summary>
    /// Returns the periods that look like outages but may contain writes. This can happen if the clock was set back and
    /// an era ended before the clock was corrected. The last positions of that era may then have been written
    /// during the apparent outage that follows it.
    /// </summary>
    IEnumerable<(long FromMs, long UntilMs, PositionRange Positions)> AmbiguousOutages(long[] shifts)
    {
        var end = runs.Count - 1;
        for (var i = end - 1; i >= 0; i--)
        {
            if (StepBefore(i + 1) is not { } step)
                end = i;
            else if (step != 0 && shifts[i] < 0)
            {
                foreach (var outage in OutagesAfterBackwardJump(shifts, i, end))
                    yield return outage;
            }
        }
    }

    /// <summary>
    /// Returns the ambiguous outages after one backward clock jump. The clock may have remained behind for several
    /// eras, so the end of each era is considered.
    /// </summary>
    IEnumerable<(long FromMs, long UntilMs, PositionRange Positions)> OutagesAfterBackwardJump(
        long[] shifts,
        int before,
        int eraEnd
    )
    {
        for (var end = eraEnd; end < runs.Count - 1; end++)
        {
            var last = runs[end].LastMs + shifts[end];
            if (end > eraEnd && last >= EndOf(before))
                yield break;
            if (StepBefore(end + 1) is not null)
                continue;
            var from = Math.Max(last, EndOf(before));
            var until = last - shifts[before];
            if (from < until)
                yield return (from, until, new(runs[before].LastPosition, runs[end].LastPosition));
            // If the clock was correct before the jump, the outage starts only at this time.
            var resumed = FirstPlausibleTime(shifts, end + 1);
            if (until < resumed && until <= nowMs)
                yield return (until, resumed, PositionRange.Single(runs[end].LastPosition));
        }
    }

    /// <summary>
    /// Returns the first time in or after a run that is not implausibly far in the future, as recorded or as corrected.
    /// </summary>
    long FirstPlausibleTime(long[] shifts, int index) =>
        Enumerable
            .Range(index, runs.Count - index)
            .SelectMany(i => new[] { runs[i].FirstMs, runs[i].FirstMs + shifts[i] })
            .FirstOrDefault(time => time <= Horizon(nowMs), runs[index].FirstMs);

    readonly record struct CorrectedRun(int Index, long FirstMs, long LastMs);
}
