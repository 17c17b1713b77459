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
    readonly Dictionary<(ulong BootId, long MonotonicMs), (long TrueMs, bool IsRight)> readings = [];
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
        readings[(member.Value, monotonic)] = (NowMs, error == 0);
        return new(wall, monotonic, member.Value);
    }

    public void Stop()
    {
        stopped = true;
        errors.Clear();
    }

    public void Check(SimMember member)
    {
        foreach (var (revision, clock) in world.Committed.Times)
            pairs.TryAdd(revision, readings[(clock.BootId, clock.MonotonicMs)]);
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
        for (var time = first + SlackMs; time < NowMs - SlackMs; time += 500)
        {
            var found = view.Times.At(time, isAge: false, view.Revision, now);
            var (low, high) = (NewestAt(time - SlackMs), NewestAt(time + SlackMs));
            if (!found.Any(range => range.First <= high && range.Last >= low))
                throw Failure(time, found, $"it was revision {low} to {high}");
            if (
                Jump == Year
                && time - SlackMs > recovered
                && found.Any(range => range.First < low || range.Last > high)
            )
                throw Failure(time, found, "the clock had recovered");
        }
    }

    static SimulationFailureException Failure(long time, IReadOnlyList<PositionRange> found, string but) =>
        new($"the time {time - Start} ms maps to {string.Join(", ", found)}, but {but}");
}
