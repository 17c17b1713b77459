using Xunit;

namespace Store.State.Tests;

/// <summary>Revision N is written at minute N. The clock is wrong for some of them.</summary>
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
    public void A_clock_that_jumps_and_returns_gives_the_right_revision_or_all_candidates(
        long jump,
        bool isMeasured,
        string expected
    )
    {
        var times = History(minute => minute is 5 or 6 ? jump : 0, isMeasured);
        Assert.Equal(expected, string.Join(' ', Enumerable.Range(3, 6).Select(minute => times(minute + 0.5, false))));
    }

    [Fact]
    public void While_the_clock_is_ahead_ages_are_right_and_skipped_times_are_ambiguous()
    {
        var times = History(minute => minute >= 5 ? Year : 0, isMeasured: true);
        Assert.Equal("3", times(3.5, true));
        Assert.Equal("3", times(3.5, false));
        Assert.Equal("0-9", times(7.5, false));
    }

    [Fact]
    public void Skew_between_leaders_only_affects_the_times_around_the_change()
    {
        var times = History(minute => minute >= 7 ? 20_000 : 0, isMeasured: true);
        Assert.Equal("3", times(3.1, false));
        Assert.Equal("5|6", times(6.1, false));
        Assert.Equal("8", times(8.5, false));
    }

    [Fact]
    public void A_new_leader_on_another_machine_measures_its_skew()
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
    public void The_time_that_a_member_starts_with_does_not_confirm_a_delayed_one()
    {
        var observer = new ClockObserver();
        observer.Observe(TimeAt(second: 1), 8_000);
        observer.Observe(TimeAt(second: 4), 11_000);
        Assert.Null(observer.Estimate);
    }

    [Fact]
    public void One_prompt_time_corrects_an_estimate_from_delayed_ones_and_one_delayed_time_changes_nothing()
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

    static TimedRevision TimeAt(int second) => new(new(second), Start + second * 1_000, IsFirst: false) { Epoch = 1 };

    /// <summary>Returns the candidates for a true minute, given as a time or as an age, at minute 10.</summary>
    static Func<double, bool, string> History(Func<int, long> error, bool isMeasured)
    {
        // Without measurements, the machine is rebooted whenever its clock changes.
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
                    .View.Times.At(Start + (long)(minute * Minute) + (isAge ? error(10) : 0), isAge, new(9), Clock(10))
                    .Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First}-{range.Last}")
            );
    }
}
