using Microsoft.Extensions.Time.Testing;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class WorkQueueTests
{
    static readonly ObjectKey Key = new("shop", "orders");
    readonly FakeTimeProvider time = new();

    [Fact]
    public async Task A_key_that_is_added_several_times_is_dequeued_once()
    {
        using var queue = new WorkQueue("test", time);
        for (var time = 0; time < 5; time++)
            queue.Add(Key);
        Assert.Equal(1, queue.Depth);
        Assert.Equal(Key, await queue.TakeAsync(TestContext.Current.CancellationToken));
        Assert.Equal(0, queue.Depth);
    }

    [Fact]
    public async Task A_key_that_is_added_while_being_processed_is_requeued_only_after_processing()
    {
        using var queue = new WorkQueue("test", time);
        queue.Add(Key);
        await queue.TakeAsync(TestContext.Current.CancellationToken);
        queue.Add(Key);
        Assert.Equal(0, queue.Depth);
        queue.Done(Key);
        Assert.Equal(1, queue.Depth);
    }

    [Fact]
    public void The_earlier_of_two_delays_wins()
    {
        using var queue = new WorkQueue("test", time);
        queue.AddAfter(Key, TimeSpan.FromSeconds(10));
        queue.AddAfter(Key, TimeSpan.FromSeconds(2));
        queue.AddAfter(Key, TimeSpan.FromSeconds(20));
        time.Advance(TimeSpan.FromSeconds(1.9));
        Assert.Equal(0, queue.Depth);
        time.Advance(TimeSpan.FromSeconds(0.2));
        Assert.Equal(1, queue.Depth);
    }

    /// <summary>A year exceeds the maximum timer delay, and the resulting exception would crash the process.</summary>
    [Fact]
    public void A_key_can_be_delayed_for_a_year()
    {
        using var queue = new WorkQueue("test", time);
        queue.AddAfter(Key, TimeSpan.FromDays(365));
        time.Advance(TimeSpan.FromDays(364.9));
        Assert.Equal(0, queue.Depth);
        time.Advance(TimeSpan.FromDays(0.2));
        Assert.Equal(1, queue.Depth);
    }

    [Fact]
    public async Task An_event_cancels_a_pending_delay_so_that_no_extra_reconcile_runs()
    {
        using var queue = new WorkQueue("test", time);
        queue.AddAfter(Key, TimeSpan.FromSeconds(10));
        queue.Add(Key);
        await queue.TakeAsync(TestContext.Current.CancellationToken);
        queue.Done(Key);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, queue.Depth);
    }

    [Fact]
    public async Task Failures_back_off_exponentially_and_Forget_resets_the_backoff()
    {
        using var queue = new WorkQueue("test", time);
        for (var failure = 1; failure <= 3; failure++)
        {
            queue.AddRateLimited(Key);
            time.Advance(ExponentialBackoff.Delay(failure) - TimeSpan.FromMilliseconds(1));
            Assert.Equal(0, queue.Depth);
            time.Advance(TimeSpan.FromMilliseconds(2));
            Assert.Equal(1, queue.Depth);
            await queue.TakeAsync(TestContext.Current.CancellationToken);
            queue.Done(Key);
        }

        queue.Forget(Key);
        queue.AddRateLimited(Key);
        time.Advance(TimeSpan.FromMilliseconds(6));
        Assert.Equal(1, queue.Depth);
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(2, 10)]
    [InlineData(10, 2560)]
    [InlineData(14, 30_000)]
    [InlineData(1000, 30_000)]
    public void The_backoff_doubles_up_to_30_seconds(int failures, double milliseconds) =>
        Assert.Equal(milliseconds, ExponentialBackoff.Delay(failures).TotalMilliseconds);
}
