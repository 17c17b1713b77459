using Microsoft.Extensions.Time.Testing;
using Store.Node.Snapshots;
using Xunit;

namespace Store.Server.Tests;

public sealed class SnapshotThrottleTests
{
    const int MiB = 1 << 20;

    /// <summary>Network and disks could take 1,000 MiB a second.</summary>
    [Theory]
    [InlineData(100, 1, 1_000)]
    [InlineData(5_000, 3, 64)]
    [InlineData(5_000, 50, 200)]
    public void A_busy_member_sends_at_a_bounded_rate_but_faster_than_clients_write(
        int entriesASecond,
        int writtenMiBASecond,
        int expectedMiBASecond
    )
    {
        var time = new FakeTimeProvider();
        var started = time.GetTimestamp();
        double Seconds() => time.GetElapsedTime(started).TotalSeconds;
        var pace = new SnapshotThrottle(
            () => ((ulong)(Seconds() * entriesASecond), (long)(Seconds() * writtenMiBASecond * MiB)),
            processors: 2,
            time
        );

        var sentMiB = 0;
        for (; Seconds() < 20; sentMiB++)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            time.Advance(pace.WaitAfter(MiB));
        }

        Assert.InRange(sentMiB / Seconds(), 0.95 * expectedMiBASecond, 1.05 * expectedMiBASecond);
    }
}
