using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Backup.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(3, 8)]
    [InlineData(6, 60)]
    [InlineData(int.MaxValue, 60)]
    public void The_delay_doubles_up_to_the_maximum_plus_jitter(int retry, double seconds) =>
        Assert.InRange(
            new Backoff(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)).Delay(retry).TotalSeconds,
            seconds,
            1.25 * seconds
        );
}
