using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>
/// The members' wall clocks, which jump by an hour or a year and return. At the end, every time must map to the
/// revision that was really the newest then, or to candidates that include it.
/// </summary>
sealed class WallClocks(World world)
{
    const long Hour = TimeSpan.MillisecondsPerHour,
        Year = 365 * TimeSpan.MillisecondsPerDay,
        Start = 50 * Year;

    /// <summary>The members' constant skew, and what the store adds by rounding.</summary>
    const long SlackMs = 600;

    readonly Random random = new(world.Options.Seed);
    readonly Dictionary<NodeId, long> errors = [];
    readonly Dictionary<ClockReading, (long TrueMs, bool IsRight)> readings = [];
    readonly SortedDictionary<long, (long TrueMs, bool IsRight)> pairs = [];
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
        foreach (var (revision, clock) in world.Committed.Times)
            pairs.TryAdd(revision, readings[clock]);
        var view = member.Replica.State.View;
        var kept = pairs.Where(pair => pair.Key >= view.Compacted.Value).ToList();
        // A clock that was behind from the first kept time on cannot be told from an outage.
        if (kept is not [{ Value: { IsRight: true, TrueMs: var first } }, ..])
            return;
        var recovered = kept.SkipWhile((_, i) => kept.Skip(i).Any(pair => !pair.Value.IsRight))
            .Select(pair => pair.Value.TrueMs)
            .DefaultIfEmpty(long.MaxValue)
            .First();
        var now = Read(member.Id) with { Estimate = member.Replica.ClockEstimate };
        long NewestAt(long time) => kept.LastOrDefault(pair => pair.Value.TrueMs <= time).Key;
        // A new leader's estimate of a jump is off by the delay with which it has applied earlier times.
        var slack =
            SlackMs
            + 2
                * kept.Max(pair =>
                    (long)Math.Abs(Math.IEEERemainder(view.Times.From(new(pair.Key))?.OffsetMs ?? 0, Hour))
                );
        for (var time = first + slack; time < NowMs - slack; time += 500)
        {
            var found = view.Times.At(time, isAge: false, view.Revision, now);
            var (low, high) = (NewestAt(time - slack), NewestAt(time + slack));
            if (!found.Any(range => range.First <= high && range.Last >= low))
                throw Failure(view, time, found, $"it was revision {low} to {high}");
            if (Jump == Year && time - slack > recovered && found.Any(range => range.First < low || range.Last > high))
                throw Failure(view, time, found, "the clock had recovered");
        }
    }

    SimulationFailureException Failure(StateView view, long time, IReadOnlyList<PositionRange> found, string but)
    {
        var recorded = pairs
            .Keys.Select(revision => view.Times.From(new(revision)))
            .OfType<TimedRevision>()
            .Distinct()
            .Select(pair =>
                $"\n  revision {pair.Revision} at {pairs[pair.Revision.Value].TrueMs - Start}:"
                + $" time {pair.TimeMs - Start}, epoch {pair.Epoch}, offset {pair.OffsetMs}"
            );
        return new(
            $"the time {time - Start} ms maps to {string.Join(", ", found)}, but {but}{string.Concat(recorded)}"
        );
    }
}
