using Store.Node.Memory;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public class FairLimiterTests
{
    readonly Client client = new("test");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Who_does_not_fit_waits_until_bytes_come_back()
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
    public async Task Nobody_overtakes_the_one_who_waits()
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
    public async Task A_waiter_that_gives_up_makes_room_for_those_behind_it()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        using var impatience = new CancellationTokenSource();
        await limiter.AcquireAsync(client, 60, Token);
        var large = limiter.AcquireAsync(client, 90, impatience.Token).AsTask();
        var small = limiter.AcquireAsync(client, 10, Token).AsTask();
        await impatience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        await small;
    }

    [Fact]
    public async Task An_answer_larger_than_the_budget_is_let_in_alone()
    {
        var limiter = new FlowController(new(), MemoryBudget.Default, 100, TimeProvider.System).Bytes.Responses;
        using (await limiter.AcquireAsync(client, 1000, Token))
            Assert.False(limiter.AcquireAsync(client, 1, Token).AsTask().IsCompleted);
        Assert.Equal(0, limiter.Waiting);
    }
}
