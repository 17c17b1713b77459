using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Store.Api.Health;
using Store.Node.Clocks;
using Store.Node.Loop;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class LoopWatchdogTests
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    readonly FakeTimeProvider time = new();

    [Fact]
    public void A_long_iteration_that_uses_CPU_counts_as_progress_until_the_maximum_iteration_time()
    {
        var cpu = TimeSpan.Zero;
        var watchdog = new LoopWatchdog(Interval, () => cpu += Interval / 10);
        using var timer = time.CreateTimer(_ => watchdog.Check(), null, Interval, Interval);
        time.Advance(LoopWatchdog.MaxIterationTime - Interval);
        Assert.Equal(TimeSpan.Zero, watchdog.Stalled);
        time.Advance(10 * Interval);
        Assert.Equal(10 * Interval, watchdog.Stalled);
    }

    [Fact]
    public void The_CPU_clock_of_a_busy_thread_advances()
    {
        var clock = new ThreadCpuClock();
        clock.Attach();
        var before = clock.Read();
        Assert.True(SpinWait.SpinUntil(() => clock.Read() > before, TimeSpan.FromSeconds(30)));
    }

    /// <summary>The member's only peer is down, so it has no quorum.</summary>
    [Fact]
    public async Task Livez_fails_while_the_loop_is_blocked_but_not_on_quorum_loss()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        await using var member = await LoopUnderTest.StartAsync(cluster.Options(0, [0, 1]), time);
        var checks = new HealthChecks(member.Loop, member.Options.RequestTimeout, NullLogger.Instance);
        for (var passed = TimeSpan.Zero; passed < 2 * member.Options.RequestTimeout; passed += 10 * Interval)
        {
            time.Advance(10 * Interval);
            await member.Loop.QueryAsync(_ => true);
        }
        Assert.Equal(200, await LivezAsync());

        var (blocked, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        member.Loop.Post(_ =>
        {
            blocked.SetResult();
            released.Task.Wait();
        });
        try
        {
            await Wait.UntilAsync(() => blocked.Task.IsCompleted, description: "the loop is blocked");
            time.Advance(2 * member.Options.RequestTimeout);
            Assert.Equal(503, await LivezAsync());
        }
        finally
        {
            released.SetResult();
        }

        await member.Loop.QueryAsync(_ => true);
        await member.Loop.QueryAsync(_ => true);
        time.Advance(Interval);
        Assert.Equal(200, await LivezAsync());

        async Task<int> LivezAsync()
        {
            var http = new DefaultHttpContext { Request = { Method = "GET", Path = "/livez" } };
            http.RequestServices = new System.ComponentModel.Design.ServiceContainer();
            await checks.LivezAsync(http);
            return http.Response.StatusCode;
        }
    }
}
