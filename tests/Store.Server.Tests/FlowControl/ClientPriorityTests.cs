using Microsoft.Extensions.Time.Testing;
using Store.Api.Backups;
using Xunit;

namespace Store.Server.Tests;

public sealed class ClientPriorityTests
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(1);

    readonly FakeTimeProvider time = new();
    long activity;

    [Theory]
    [InlineData(1, 100)]
    [InlineData(4, 400)]
    [InlineData(1000, 900)]
    public void A_scan_pauses_in_proportion_to_the_requests_up_to_a_limit(int requestsPerStep, int pausedSteps)
    {
        var priority = new ClientPriority(() => activity, time);

        Assert.Equal(TimeSpan.Zero, Scan(priority, requestsPerStep: 0));
        Assert.Equal(pausedSteps * Step, Scan(priority, requestsPerStep));
        Assert.Equal(TimeSpan.Zero, Scan(priority, requestsPerStep: 0));
    }

    /// <summary>Scans for 100 steps, and returns the sum of the pauses.</summary>
    TimeSpan Scan(ClientPriority priority, int requestsPerStep)
    {
        var paused = TimeSpan.Zero;
        for (var i = 0; i < 100; i++)
        {
            time.Advance(Step);
            activity += requestsPerStep;
            var pause = priority.NextPause();
            time.Advance(pause);
            paused += pause;
        }
        return paused;
    }
}
