using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Clocks;
using Xunit;

namespace Store.Server.Tests;

public sealed class MemberClockTests
{
    [Fact]
    public void A_system_suspend_counts_as_elapsed_time_and_not_as_a_wall_clock_step()
    {
        var time = new SuspendedTime();
        var clock = new MemberClock(time, () => time.Suspended, NullLogger.Instance);
        var before = clock.ReadForTick();

        time.Suspended = TimeSpan.FromHours(8);

        var after = clock.ReadForTick();
        Assert.Equal(after.WallMs - before.WallMs, after.MonotonicMs - before.MonotonicMs);
    }

    [Fact]
    public void The_boot_clock_is_never_behind_the_monotonic_clock() =>
        Assert.True(TimeProvider.System.GetElapsedTime(0) <= KernelClocks.SinceBoot() + TimeSpan.FromMilliseconds(1));

    sealed class SuspendedTime : TimeProvider
    {
        public TimeSpan Suspended { get; set; }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + Suspended;

        public override long GetTimestamp() => 0;
    }
}
