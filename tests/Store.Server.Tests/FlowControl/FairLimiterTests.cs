using Store.Node.Memory;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public class FairLimiterTests
{
    readonly Client client = new("test");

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
    public async Task A_response_larger_than_the_budget_is_admitted_exclusively()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        using (await limiter.AcquireAsync(client, 1000, Token))
            Assert.False(limiter.AcquireAsync(client, 1, Token).AsTask().IsCompleted);
        Assert.Equal(0, limiter.Waiting);
    }
}
