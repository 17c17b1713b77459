using Microsoft.Extensions.Time.Testing;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Backup.Tests;

public sealed class TokenBucketTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_that_exceeds_the_rate_waits_until_enough_tokens_accumulate()
    {
        var time = new FakeTimeProvider();
        var throttle = TokenBucket.ForBytes(1000, burst: TimeSpan.FromMilliseconds(100), time);
        Assert.True(CompletesImmediately(throttle, 1));
        var second = throttle.WaitAsync(499, Cancellation);
        time.Advance(TimeSpan.FromMilliseconds(499));
        Assert.False(second.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await second;
    }

    [Fact]
    public void Unused_tokens_do_not_accumulate_beyond_the_burst_size()
    {
        var time = new FakeTimeProvider();
        var throttle = TokenBucket.ForBytes(1000, burst: TimeSpan.FromMilliseconds(100), time);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(CompletesImmediately(throttle, 100));
        Assert.False(CompletesImmediately(throttle, 100));
    }

    [Fact]
    public void An_unlimited_bucket_never_waits() =>
        Assert.True(CompletesImmediately(TokenBucket.Unlimited, long.MaxValue));

    [Fact]
    public void A_blocking_caller_takes_as_long_as_the_rate_requires()
    {
        var started = TimeProvider.System.GetTimestamp();
        var throttle = TokenBucket.ForBytes(64_000, TimeSpan.FromMilliseconds(20), TimeProvider.System);
        for (var i = 0; i < 32; i++)
            throttle.Wait(1000, Cancellation);
        Assert.True(TimeProvider.System.GetElapsedTime(started) > TimeSpan.FromMilliseconds(450));
    }

    [Fact]
    public async Task Cancellation_interrupts_a_blocking_wait()
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var throttle = TokenBucket.ForBytes(1, TimeSpan.Zero, TimeProvider.System);
        var waiting = Task.Run(() => throttle.Wait(1000, cancellation.Token), Cancellation);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public void A_periodic_event_is_allowed_immediately_and_then_once_per_interval()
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

    static bool CompletesImmediately(TokenBucket throttle, long bytes) =>
        throttle.WaitAsync(bytes, Cancellation).IsCompleted;
}
