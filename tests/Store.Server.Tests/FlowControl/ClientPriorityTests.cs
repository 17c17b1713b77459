using Microsoft.Extensions.Time.Testing;
using Store.Api.Backups;
using Xunit;

namespace Store.Server.Tests;

public sealed class ClientPriorityTests
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(1);

    readonly FakeTimeProvider time = new();
    long activity;

    [Fact]
    public void A_scan_runs_for_a_third_of_the_time_while_the_member_is_busy_and_all_the_time_otherwise()
    {
        var priority = new ClientPriority(() => activity, time);

        Assert.Equal(TimeSpan.Zero, Scan(priority, isBusy: false));
        Assert.Equal(200 * Step, Scan(priority, isBusy: true));
        Assert.Equal(TimeSpan.Zero, Scan(priority, isBusy: false));
    }

    /// <summary>Scans for 100 steps, and returns the sum of the pauses.</summary>
    TimeSpan Scan(ClientPriority priority, bool isBusy)
    {
        var paused = TimeSpan.Zero;
        for (var i = 0; i < 100; i++)
        {
            time.Advance(Step);
            activity += isBusy ? 1 : 0;
            var pause = priority.NextPause();
            time.Advance(pause);
            paused += pause;
        }
        return paused;
    }
}
