using Store.Raft;
using Store.State.Time;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Simulates the members' wall clocks, which jump by an hour or a year and are later corrected. At the end of the run,
/// looking up any point in time must return the revision that was current at that time. If the lookup is ambiguous,
/// that revision must be among the candidates.
/// </summary>
sealed class WallClocks(World world)
{
    const long Hour = TimeSpan.MillisecondsPerHour,
        Year = 365 * TimeSpan.MillisecondsPerDay,
        Start = 50 * Year;

    /// <summary>The tolerance for the members' constant clock skew and the store's rounding.</summary>
    const long SlackMs = 600;

    readonly Random random = new(world.Options.Seed);
    readonly Dictionary<NodeId, long> errors = [];
    readonly Dictionary<ClockReading, (long TrueMs, bool IsCorrect)> readings = [];
    readonly SortedDictionary<long, (long TrueMs, bool IsCorrect)> pairs = [];
    bool stopped;

    long NowMs => Start + world.Schedule.Now / 1000;

    long Jump => world.Options.Seed % 2 == 0 ? Year : Hour;

    public ClockReading Read(NodeId member)
    {
        if (world.Options.Faults.HasFlag(Fault.WallClock) && !stopped && random.Next(40) == 0)
            errors[member] =
                errors.GetValueOrDefault(member) != 0 ? 0
                : random.Next(2) == 0 ? Jump
                : -Jump;
        var error = errors.GetValueOrDefault(member);
        var wall = NowMs + error + (long)(member.Value % 3) * 100;
        var monotonic = world.Options.Bug == Bug.ElapsedByWallClock ? wall : NowMs - Start + (long)member.Value * Hour;
        var reading = new ClockReading(wall, monotonic, member.Value);
        readings[reading] = (NowMs, error == 0);
        return reading;
    }

    public void Stop()
    {
        stopped = true;
        errors.Clear();
    }

    public void Check(SimMember member)
    {
        foreach (var (revision, clock) in world.Committed.ClockReadings)
            pairs.TryAdd(revision, readings[clock]);
        var view = member.Replica.State.View;
        var kept = pairs.Where(pair => pair.Key >= view.Compacted.Value).ToList();
        // If the clock was already behind at the first retained timestamp, its later correction cannot be distinguished
        // from an outage.
        if (kept is not [{ Value: { IsCorrect: true, TrueMs: var first } }, ..])
            return;
        var recovered = kept.SkipWhile((_, i) => kept.Skip(i).Any(pair => !pair.Value.IsCorrect))
            .Select(pair => pair.Value.TrueMs)
            .DefaultIfEmpty(long.MaxValue)
            .First();
        var now = Read(member.Id) with { Estimate = member.Replica.ClockEstimate };
        long NewestAt(long time) => kept.LastOrDefault(pair => pair.Value.TrueMs <= time).Key;
        // A new leader applied the earlier timestamps with some delay, and that delay adds an error to its estimate of
        // a clock jump.
        var slack =
            SlackMs
            + 2
                * kept.Max(pair =>
                    (long)Math.Abs(Math.IEEERemainder(view.RevisionTimes.From(new(pair.Key))?.OffsetMs ?? 0, Hour))
                );
        for (var time = first + slack; time < NowMs - slack; time += 500)
        {
            var found = view.RevisionTimes.At(time, isAge: false, view.Revision, now);
            var (low, high) = (NewestAt(time - slack), NewestAt(time + slack));
            if (!found.Any(range => range.First <= high && range.Last >= low))
                throw Failure(view, time, found, $"the actual revision was between {low} and {high}");
            if (Jump == Year && time - slack > recovered && found.Any(range => range.First < low || range.Last > high))
                throw Failure(view, time, found, "the clock had already been corrected");
        }
    }

    SimulationFailureException Failure(StateView view, long time, IReadOnlyList<PositionRange> found, string reason)
    {
        var recorded = pairs
            .Keys.Select(revision => view.RevisionTimes.From(new(revision)))
            .OfType<TimedRevision>()
            .Distinct()
            .Select(pair =>
                $"\n  revision {pair.Revision} at {pairs[pair.Revision.Value].TrueMs - Start}:"
                + $" time {pair.TimeMs - Start}, era {pair.Era}, offset {pair.OffsetMs}"
            );
        return new(
            $"the time {time - Start} ms maps to {string.Join(", ", found)}, but {reason}{string.Concat(recorded)}"
        );
    }
}
