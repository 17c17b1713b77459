using Store.State.Time;
using Xunit;

namespace Store.State.Tests;

public sealed class TimelineTests
{
    const long Year = 365 * TimeSpan.MillisecondsPerDay,
        Start = 50 * Year;

    [Fact]
    public void An_implausible_timestamp_after_an_outage_does_not_make_later_times_ambiguous()
    {
        TimestampRun[] runs =
        [
            new(Start, Start + 3_000, LastPosition: 13, Era: 1, OffsetMs: 0),
            new(Start + Year + 10_000, Start + Year + 12_000, LastPosition: 41, Era: 2, OffsetMs: 0),
            new(Start + 13_000, Start + 13_000, LastPosition: 43, Era: 2, OffsetMs: -Year),
            new(Start - Year + 17_000, Start - Year + 18_000, LastPosition: 49, Era: 3, OffsetMs: 0),
            new(Start + Year + 19_000, Start + Year + 19_000, LastPosition: 50, Era: 4, OffsetMs: 0),
            new(Start + 20_000, Start + 28_000, LastPosition: 53, Era: 4, OffsetMs: -Year),
        ];

        var found = new Timeline(runs, nowMs: Start + 30_000).Resolve(Start + 24_000, isAge: false, (_, _) => 52);

        Assert.Equal([new PositionRange(52, 52)], found);
    }
}
