using Store.State.Time;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Tests the mapping from times to revisions when the clock is wrong for some revisions. Revision N is written at
/// minute N.
/// </summary>
public sealed class ClockJumpTests
{
    const long Minute = 60_000,
        Year = 365 * 24 * 60 * Minute,
        Start = 50 * Year;

    [Theory]
    [InlineData(Year, true, "3 4 5 6 7 8")]
    [InlineData(-Year, true, "3 4 5 6 7 8")]
    [InlineData(60 * Minute, true, "3 4 5 6 7 8")]
    [InlineData(2 * Minute, true, "3 4 5 6 5|7 6|8")]
    [InlineData(1_000, true, "3 4 5 6 7 8")]
    [InlineData(Year, false, "3 4-6 4-6 4-6 7 8")]
    [InlineData(-Year, false, "3 4-6 4-6 4-6 7 8")]
    [InlineData(60 * Minute, false, "3 4-6 4-6 4-6 4-6|7 4-6|8")]
    public void After_a_temporary_clock_jump_a_time_maps_to_the_correct_revision_or_to_all_candidates(
        long jump,
        bool isMeasured,
        string expected
    )
    {
        var times = CreateHistory(minute => minute is 5 or 6 ? jump : 0, isMeasured);
        Assert.Equal(expected, string.Join(' ', Enumerable.Range(3, 6).Select(minute => times(minute + 0.5, false))));
    }

    [Fact]
    public void While_the_clock_is_ahead_ages_are_correct_and_skipped_times_are_ambiguous()
    {
        var times = CreateHistory(minute => minute >= 5 ? Year : 0, isMeasured: true);
        Assert.Equal("3", times(3.5, true));
        Assert.Equal("3", times(3.5, false));
        Assert.Equal("0-9", times(7.5, false));
    }

    [Fact]
    public void Clock_skew_between_leaders_affects_only_the_times_around_the_leader_change()
    {
        var times = CreateHistory(minute => minute >= 7 ? 20_000 : 0, isMeasured: true);
        Assert.Equal("3", times(3.1, false));
        Assert.Equal("5|6", times(6.1, false));
        Assert.Equal("8", times(8.5, false));
    }

    [Fact]
    public void A_new_leader_on_another_machine_measures_its_clock_skew()
    {
        var (observer, last) = (new ClockObserver(), default(TimedRevision?));
        observer.Observe(null, 500_000);
        for (var second = 1; second <= 2; second++)
        {
            last = TimedRevision.After(last, new(second), new(Start + second * 1_000, second * 1_000, BootId: 1));
            observer.Observe(last, 500_000 + second * 1_000);
        }
        var own = new ClockReading(Start + Year + 9_000, 509_000, BootId: 2) { Estimate = observer.Estimate };
        Assert.Equal(Year, TimedRevision.After(last, new(3), own).OffsetMs);
    }

    [Fact]
    public void The_timestamp_loaded_at_startup_does_not_confirm_a_delayed_timestamp()
    {
        var observer = new ClockObserver();
        observer.Observe(TimeAt(second: 1), 8_000);
        observer.Observe(TimeAt(second: 4), 11_000);
        Assert.Null(observer.Estimate);
    }

    [Fact]
    public void A_prompt_timestamp_corrects_the_estimate_and_a_delayed_timestamp_does_not_change_it()
    {
        var observer = new ClockObserver();
        observer.Observe(null, 0);
        observer.Observe(TimeAt(second: 1), 8_000);
        observer.Observe(TimeAt(second: 4), 11_000);
        Assert.Equal(Start - 7_000, observer.Estimate?.OriginMs);
        observer.Observe(TimeAt(second: 12), 12_000);
        Assert.Equal(Start, observer.Estimate?.OriginMs);
        observer.Observe(TimeAt(second: 13), 20_000);
        Assert.Equal(Start, observer.Estimate?.OriginMs);
    }

    static TimedRevision TimeAt(int second) => new(new(second), Start + second * 1_000, IsFirst: false) { Era = 1 };

    /// <summary>
    /// Builds a history and returns a function that lists the candidate revisions for a given minute of real time. The
    /// query runs at minute 10 and specifies either an absolute time or an age.
    /// </summary>
    static Func<double, bool, string> CreateHistory(Func<int, long> error, bool isMeasured)
    {
        // Simulate a reboot whenever the clock changes, so that the store cannot measure the size of the jump.
        ClockReading Clock(int minute) =>
            new(
                Start + minute * Minute + error(minute),
                minute * Minute,
                isMeasured ? 1UL
                    : minute < 5 ? 1UL
                    : minute < 7 ? 2UL
                    : 3UL
            );
        var machine = new Machine();
        for (var minute = 2; minute < 10; minute++)
        {
            machine.Put("key");
            machine.Run(Clock(minute).ToCommand());
        }
        machine.Reopen();
        return (minute, isAge) =>
            string.Join(
                '|',
                machine
                    .View.RevisionTimes.At(
                        Start + (long)(minute * Minute) + (isAge ? error(10) : 0),
                        isAge,
                        new(9),
                        Clock(10)
                    )
                    .Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First}-{range.Last}")
            );
    }
}
