namespace Store.State;

/// <summary>
/// Maps a time to a position of a history whose times were recorded by clocks that may have been wrong. The order of
/// the positions is certain. Where the times allow more than one position, all are returned. See
/// docs/design/clocks.md.
/// </summary>
/// <param name="runs">In the order of their positions.</param>
/// <param name="nowMs">The current time, in milliseconds since 1970.</param>
public sealed class Timeline(IReadOnlyList<ClockRun> runs, long nowMs)
{
    /// <summary>A smaller difference between two clocks is within the resolution of recorded times.</summary>
    public const long ToleranceMs = 2_000;

    /// <summary>A smaller step is skew. It only makes the times around it ambiguous.</summary>
    public const long SkewMaxMs = 60_000;

    /// <summary>A time that is this far after now, or before the history, is known to be wrong.</summary>
    public const long ImplausibleMs = 7 * TimeSpan.MillisecondsPerDay;

    const long NearSkewMs = 2 * SkewMaxMs;

    /// <summary>Returns at least one range, in order.</summary>
    /// <param name="isAge">The time was computed from the current clock, so no other clock can be meant.</param>
    /// <param name="positionAt">Given a run's index and a time between its first and last, returns the last position
    /// that was recorded by then.</param>
    public IReadOnlyList<PositionRange> Resolve(long timeMs, bool isAge, Func<int, long, long> positionAt)
    {
        var shifts = Shifts(timeMs, ignoresSkew: !isAge && !IsNearSkew(timeMs));
        var found = ByCurrentClock(Plausible(shifts, timeMs), timeMs, positionAt);
        if (!isAge)
            AddByFormerClocks(found, shifts, timeMs, positionAt);
        return [.. found.Distinct().OrderBy(range => (range.First, range.Last))];
    }

    /// <summary>The last time of each run by the current clock; null for a time that is known to be wrong.</summary>
    public long?[] CorrectedTimes()
    {
        var times = new long?[runs.Count];
        foreach (var run in Plausible(Shifts(nowMs, ignoresSkew: true), nowMs))
            times[run.Index] = run.LastMs;
        return times;
    }

    /// <summary>Disjoint periods, in order, that contain every time for which <see cref="Resolve"/> finds more than one
    /// position. They may contain others too.</summary>
    public List<(long FromMs, long UntilMs)> DoubtfulPeriods()
    {
        List<(long FromMs, long UntilMs)> merged = [];
        foreach (var (from, until) in Doubts().Order())
        {
            if (merged is [.., var last] && from <= last.UntilMs)
                merged[^1] = (last.FromMs, Math.Max(last.UntilMs, until));
            else
                merged.Add((from, until));
        }
        return merged;
    }

    IEnumerable<(long FromMs, long UntilMs)> Doubts()
    {
        var shifts = Shifts(nowMs, ignoresSkew: true);
        var corrected = Plausible(shifts, nowMs);
        var (ahead, behind) = OutOfOrder(corrected);
        for (var i = 1; i < corrected.Count; i++)
        {
            var (before, after) = (corrected[i - 1], corrected[i]);
            if (ahead[i] || behind[i - 1] || after.Index > before.Index + 1 || after.FirstMs < before.LastMs)
                yield return (Math.Min(before.LastMs, after.FirstMs), Math.Max(before.LastMs, after.FirstMs));
        }
        foreach (var (from, until, _) in DoubtfulOutages(shifts))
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

    /// <summary>Until when the clock of a run is known to have been in use, by that clock.</summary>
    long EndOf(int index) =>
        StepBefore(index + 1) is { } step ? runs[index + 1].FirstMs - step : runs[index].LastMs + 1;

    /// <summary>For each run, what must be added to its times to undo the measured steps after it.</summary>
    long[] Shifts(long timeMs, bool ignoresSkew)
    {
        Dictionary<uint, long> current = [];
        // The reference of an epoch is its last clock that is not known to be wrong.
        var past = runs.Where(run => run.FirstMs <= Horizon(timeMs)).ToList();
        var earliest =
            past is [var first, ..] && first.FirstMs <= nowMs ? first.FirstMs - ImplausibleMs : long.MinValue;
        foreach (var run in past.Where(run => run.LastMs >= earliest))
            current[run.Epoch] = run.OffsetMs;
        return
        [
            .. runs.Select(run => current.GetValueOrDefault(run.Epoch, run.OffsetMs) - run.OffsetMs)
                .Select(shift => ignoresSkew && IsSkew(shift) ? 0 : shift),
        ];
    }

    static bool IsSkew(long stepMs) => stepMs is > -SkewMaxMs and < SkewMaxMs;

    long Horizon(long timeMs) => Math.Max(nowMs, timeMs) + ImplausibleMs;

    /// <summary>The measured step of the clock before a run; null if it is unknown.</summary>
    long? StepBefore(int index) =>
        index > 0 && index < runs.Count && runs[index].Epoch == runs[index - 1].Epoch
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
        // If all times are in the future, it is the current clock that is wrong.
        if (past is not [var first, ..])
            return all;
        if (timeMs >= first.FirstMs)
            past.RemoveAll(run => run.LastMs < first.FirstMs - ImplausibleMs);
        return past;
    }

    /// <summary>Finds every place where the corrected times pass the given one.</summary>
    List<PositionRange> ByCurrentClock(List<CorrectedRun> corrected, long timeMs, Func<int, long, long> positionAt)
    {
        var (ahead, behind) = OutOfOrder(corrected);
        List<PositionRange> found = [];
        for (var i = 0; i <= corrected.Count; i++)
        {
            if (i < corrected.Count && corrected[i] is var run && run.FirstMs <= timeMs)
            {
                if (timeMs < run.LastMs)
                    found.Add(PositionRange.Of(positionAt(run.Index, timeMs - run.FirstMs + runs[run.Index].FirstMs)));
            }
            else if (i == 0 || corrected[i - 1].LastMs <= timeMs)
                found.Add(Gap(i));
        }
        return found;

        // Runs around the gap whose times are in doubt may have been written on either side of the time.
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

    /// <summary>Which runs start after a later one, and which end before an earlier one.</summary>
    static (bool[] Ahead, bool[] Behind) OutOfOrder(List<CorrectedRun> corrected)
    {
        var (ahead, behind) = (new bool[corrected.Count], new bool[corrected.Count]);
        var (earliest, latest) = (long.MaxValue, long.MinValue);
        for (var (i, j) = (0, corrected.Count - 1); j >= 0; i++, j--)
        {
            behind[i] = corrected[i].LastMs + ToleranceMs < latest;
            latest = Math.Max(latest, corrected[i].LastMs);
            ahead[j] = corrected[j].FirstMs - ToleranceMs > earliest;
            earliest = Math.Min(earliest, corrected[j].FirstMs);
        }
        return (ahead, behind);
    }

    /// <summary>A measured step does not show on which side the clock was right, so the recorded times count
    /// too.</summary>
    void AddByFormerClocks(List<PositionRange> found, long[] shifts, long timeMs, Func<int, long, long> positionAt)
    {
        for (var i = 0; i < runs.Count; i++)
        {
            var run = runs[i];
            if (shifts[i] == 0 || timeMs < run.FirstMs || timeMs >= EndOf(i))
                continue;
            if (shifts[i] > ImplausibleMs)
                found.Remove(PositionRange.Of(0));
            found.Add(PositionRange.Of(timeMs < run.LastMs ? positionAt(i, timeMs) : run.LastPosition));
        }
        foreach (var (from, until, positions) in DoubtfulOutages(shifts))
            if (from <= timeMs && timeMs < until)
                found.Add(positions);
        // The clock has skipped this time, and has not come back.
        if (found is [{ Last: 0 }] && runs is [var first, ..] && shifts[0] > 0 && timeMs >= first.FirstMs)
            found[0] = new(0, runs[^1].LastPosition);
    }

    /// <summary>
    /// If the clock was set back and an epoch ended before it returned, the apparent outage after that epoch may be the
    /// time in which its last positions were written.
    /// </summary>
    IEnumerable<(long FromMs, long UntilMs, PositionRange Positions)> DoubtfulOutages(long[] shifts)
    {
        var end = runs.Count - 1;
        for (var i = end - 1; i >= 0; i--)
        {
            if (StepBefore(i + 1) is not { } step)
                end = i;
            else if (step != 0 && shifts[i] < 0)
            {
                foreach (var outage in OutagesAfterSetback(shifts, i, end))
                    yield return outage;
            }
        }
    }

    /// <summary>The clock may have stayed behind over several epochs, so the end of each is considered.</summary>
    IEnumerable<(long FromMs, long UntilMs, PositionRange Positions)> OutagesAfterSetback(
        long[] shifts,
        int before,
        int epochEnd
    )
    {
        for (var end = epochEnd; end < runs.Count - 1; end++)
        {
            var last = runs[end].LastMs + shifts[end];
            if (end > epochEnd && last >= EndOf(before))
                yield break;
            if (StepBefore(end + 1) is not null)
                continue;
            var (from, until) = (Math.Max(last, EndOf(before)), last - shifts[before]);
            if (from < until)
                yield return (from, until, new(runs[before].LastPosition, runs[end].LastPosition));
            // By the former clock, the outage only begins here.
            if (until < runs[end + 1].FirstMs && until <= nowMs)
                yield return (until, runs[end + 1].FirstMs, PositionRange.Of(runs[end].LastPosition));
        }
    }

    readonly record struct CorrectedRun(int Index, long FirstMs, long LastMs);
}
