using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public class FairQueueTests
{
    const long ContentionWindow = 10;

    readonly FairQueue queue = new(new(PerClient: 100, PerClientContended: 10, Total: 150, ContentionWindow));
    readonly FairShare hog = new();
    readonly FairShare other = new();

    [Fact]
    public void A_single_client_gets_the_full_per_client_limit()
    {
        for (var i = 0; i < 100; i++)
            Assert.True(queue.TryAcquire(hog, 1, i));
        Assert.False(queue.TryAcquire(hog, 1, 100));
    }

    [Fact]
    public void A_new_client_does_not_wait_for_a_client_that_is_at_its_limit()
    {
        Fill();
        Assert.True(queue.TryAcquire(other, 1, 1));
        // Another client is now active, so the first client is subject to the lower concurrency limit.
        queue.Enqueue(new(hog, 1));
        for (var i = 0; i < 90; i++)
        {
            queue.Release(hog, 1);
            Assert.Null(queue.Next(2));
        }
        queue.Release(hog, 1);
        Assert.Same(hog, queue.Next(2)!.Share);
    }

    [Fact]
    public void A_client_that_was_idle_for_the_contention_window_no_longer_counts_as_active()
    {
        Assert.True(queue.TryAcquire(other, 1, 0));
        queue.Release(other, 1);
        var admitted = 0;
        while (queue.TryAcquire(hog, 1, 1))
            admitted++;
        Assert.Equal(10, admitted);
        queue.Enqueue(new(hog, 1));
        Assert.Null(queue.Next(ContentionWindow));
        Assert.NotNull(queue.Next(ContentionWindow + 1));
    }

    [Fact]
    public void A_client_with_a_request_in_flight_still_counts_as_active()
    {
        Assert.True(queue.TryAcquire(other, 1, 0));
        for (var i = 0; i < 10; i++)
            Assert.True(queue.TryAcquire(hog, 1, 1));
        Assert.False(queue.TryAcquire(hog, 1, 5 * ContentionWindow));
        // A client with a dead connection must not throttle other clients indefinitely.
        Assert.True(queue.TryAcquire(hog, 1, 100 * ContentionWindow));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 5)]
    [InlineData(7, 2)]
    public void Two_saturating_clients_get_equal_shares_regardless_of_request_cost(long cost, long otherCost)
    {
        var full = new FairQueue(new(PerClient: 20, PerClientContended: 20, Total: 20, ContentionWindow));
        var costs = new Dictionary<FairShare, long> { [hog] = cost, [other] = otherCost };
        var served = new Dictionary<FairShare, long> { [hog] = 0, [other] = 0 };
        var inFlight = new Queue<FairQueueEntry>();
        // One client keeps a hundred times as many requests queued as the other.
        for (var i = 0; i < 1000; i++)
            Submit(i % 100 == 0 ? other : hog);
        for (var step = 0; step < 3000; step++)
        {
            while (full.Next(step) is { } next)
                inFlight.Enqueue(next);
            var done = inFlight.Dequeue();
            full.Release(done.Share, done.Cost);
            served[done.Share] += done.Cost;
            Submit(done.Share);
        }
        Assert.InRange((double)served[hog] / served[other], 0.95, 1.05);

        void Submit(FairShare share)
        {
            if (!full.TryAcquire(share, costs[share], 0))
                full.Enqueue(new(share, costs[share]));
            else
                inFlight.Enqueue(new(share, costs[share]));
        }
    }

    [Fact]
    public void A_request_that_waits_for_the_total_limit_is_not_overtaken()
    {
        Fill();
        Assert.True(queue.TryAcquire(other, 45, 1));
        var third = new FairShare();
        Assert.False(queue.TryAcquire(third, 9, 1));
        queue.Enqueue(new(third, 9));
        Assert.Null(queue.Next(1));
        Assert.False(queue.TryAcquire(new(), 1, 1));
        queue.Release(hog, 4);
        Assert.Same(third, queue.Next(1)!.Share);
    }

    [Fact]
    public void A_canceled_request_leaves_no_state_in_the_queue()
    {
        Fill();
        var entry = queue.Enqueue(new(hog, 1));
        Assert.True(queue.Cancel(entry));
        Assert.False(queue.Cancel(entry));
        Assert.Equal(0, queue.Waiting);
        queue.Release(hog, 100);
        Assert.True(queue.TryAcquire(hog, 100, 5));
    }

    void Fill()
    {
        Assert.True(queue.TryAcquire(hog, 100, 0));
    }
}
