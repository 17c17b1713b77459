using Microsoft.Extensions.Time.Testing;
using Store.Node.Snapshots;
using Xunit;

namespace Store.Server.Tests;

public sealed class SnapshotThrottleTests
{
    const int MiB = 1 << 20;

    /// <summary>The simulated network and disks can transfer 1,000 MiB per second.</summary>
    [Theory]
    [InlineData(100, 1, 1_000)]
    [InlineData(5_000, 3, 64)]
    [InlineData(5_000, 50, 200)]
    public void A_busy_member_sends_at_a_bounded_rate_but_faster_than_clients_write(
        int entriesPerSecond,
        int writtenMiBPerSecond,
        int expectedMiBPerSecond
    )
    {
        var time = new FakeTimeProvider();
        var started = time.GetTimestamp();
        double Seconds() => time.GetElapsedTime(started).TotalSeconds;
        var throttle = new SnapshotThrottle(
            () => ((ulong)(Seconds() * entriesPerSecond), (long)(Seconds() * writtenMiBPerSecond * MiB)),
            cpuCount: 2,
            time
        );

        var sentMiB = 0;
        for (; Seconds() < 20; sentMiB++)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            time.Advance(throttle.WaitAfter(MiB));
        }

        Assert.InRange(sentMiB / Seconds(), 0.95 * expectedMiBPerSecond, 1.05 * expectedMiBPerSecond);
    }
}
