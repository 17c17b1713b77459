using Store.Node.Memory;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public class FairLimiterTests
{
    readonly Rpc.FlowControl.Client client = new("test");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_that_does_not_fit_waits_until_bytes_are_released()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        var first = await limiter.AcquireAsync(client, 60, Token);
        var second = limiter.AcquireAsync(client, 60, Token).AsTask();
        Assert.False(second.IsCompleted);
        first.Dispose();
        (await second).Dispose();
        (await limiter.AcquireAsync(client, 100, Token)).Dispose();
    }

    [Fact]
    public async Task A_later_request_does_not_overtake_a_waiting_request()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        var first = await limiter.AcquireAsync(client, 60, Token);
        var large = limiter.AcquireAsync(client, 90, Token).AsTask();
        var small = limiter.AcquireAsync(client, 10, Token).AsTask();
        Assert.False(small.IsCompleted);
        first.Dispose();
        await large;
        await small;
    }

    [Fact]
    public async Task A_canceled_waiter_unblocks_the_requests_behind_it()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        using var cancellation = new CancellationTokenSource();
        await limiter.AcquireAsync(client, 60, Token);
        var large = limiter.AcquireAsync(client, 90, cancellation.Token).AsTask();
        var small = limiter.AcquireAsync(client, 10, Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        await small;
    }

    [Fact]
    public async Task Requests_that_pass_permits_to_each_other_do_not_starve_other_work()
    {
        // With more work items than threads, the result does not depend on which threads the kernel preempts.
        var count = ThreadPool.ThreadCount + 100;
        var maxGrants = 10 * count;
        var grants = 0;
        using var otherWorkIsQueued = new ManualResetEventSlim();
        var otherWork = new TaskCompletionSource();
        var permits = new List<FairLimiter.Permit>();
        var requests = new List<Task>();
        for (var i = 0; i < count; i++)
        {
            var limits = new FairLimits(Shared: 1, Total: 1);
            var limiter = new FairLimiter(limits, TimeProvider.System);
            permits.Add(await limiter.AcquireAsync(client, 1, Token));
            requests.AddRange(Enumerable.Range(0, count).Select(_ => KeepRequestingAsync(limiter)));
        }

        foreach (var permit in permits)
            ThreadPool.QueueUserWorkItem(_ => permit.Dispose());
        for (var i = 0; i < count; i++)
            ThreadPool.QueueUserWorkItem(_ => otherWork.TrySetResult());
        otherWorkIsQueued.Set();

        await Task.WhenAll(requests);
        Assert.InRange(grants, 0, maxGrants);

        async Task KeepRequestingAsync(FairLimiter limiter)
        {
            while (true)
            {
                using var permit = await limiter.AcquireAsync(client, 1, Token);
                if (
                    otherWork.Task.IsCompleted
                    || (otherWorkIsQueued.IsSet && Interlocked.Increment(ref grants) > maxGrants)
                )
                    return;
            }
        }
    }

    [Fact]
    public async Task A_response_larger_than_the_budget_is_admitted_exclusively()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        using (await limiter.AcquireAsync(client, 1000, Token))
            Assert.False(limiter.AcquireAsync(client, 1, Token).AsTask().IsCompleted);
        Assert.Equal(0, limiter.Waiting);
    }
}
