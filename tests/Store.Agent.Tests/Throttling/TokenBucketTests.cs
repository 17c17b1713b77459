using Microsoft.Extensions.Time.Testing;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Agent.Tests;

public sealed class TokenBucketTests
{
    static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task More_than_the_rate_waits_until_it_may_have_been_moved()
    {
        var time = new FakeTimeProvider();
        var throttle = TokenBucket.ForBytes(1000, burst: TimeSpan.FromMilliseconds(100), time);
        Assert.True(IsOver(throttle, 1));
        var second = throttle.WaitAsync(499, Cancelled);
        time.Advance(TimeSpan.FromMilliseconds(499));
        Assert.False(second.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await second;
    }

    [Fact]
    public void Time_that_was_not_used_is_not_made_up_for()
    {
        var time = new FakeTimeProvider();
        var throttle = TokenBucket.ForBytes(1000, burst: TimeSpan.FromMilliseconds(100), time);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(IsOver(throttle, 100));
        Assert.False(IsOver(throttle, 100));
    }

    [Fact]
    public void Without_a_rate_nobody_waits() => Assert.True(IsOver(TokenBucket.Unlimited, long.MaxValue));

    [Fact]
    public void A_blocking_caller_takes_as_long_as_the_rate_requires()
    {
        var started = TimeProvider.System.GetTimestamp();
        var throttle = TokenBucket.ForBytes(64_000, TimeSpan.FromMilliseconds(20), TimeProvider.System);
        for (var i = 0; i < 32; i++)
            throttle.Wait(1000, Cancelled);
        Assert.True(TimeProvider.System.GetElapsedTime(started) > TimeSpan.FromMilliseconds(450));
    }

    [Fact]
    public async Task Cancellation_ends_a_blocking_wait()
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        var throttle = TokenBucket.ForBytes(1, TimeSpan.Zero, TimeProvider.System);
        var waiting = Task.Run(() => throttle.Wait(1000, cancellation.Token), Cancelled);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public void A_periodic_event_passes_at_once_and_then_after_each_interval()
    {
        var time = new FakeTimeProvider();
        var bucket = TokenBucket.OncePer(TimeSpan.FromSeconds(30), time);
        Assert.True(bucket.TryAcquire());
        time.Advance(TimeSpan.FromSeconds(29));
        Assert.False(bucket.TryAcquire());
        time.Advance(TimeSpan.FromHours(1));
        Assert.True(bucket.TryAcquire());
        Assert.False(bucket.TryAcquire());
    }

    static bool IsOver(TokenBucket throttle, long bytes) => throttle.WaitAsync(bytes, Cancelled).IsCompleted;
}
