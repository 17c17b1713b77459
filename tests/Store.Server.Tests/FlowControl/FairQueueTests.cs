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
    public void A_client_alone_gets_everything()
    {
        for (var i = 0; i < 100; i++)
            Assert.True(queue.TryAcquire(hog, 1, i));
        Assert.False(queue.TryAcquire(hog, 1, 100));
    }

    [Fact]
    public void A_newcomer_never_waits_for_one_who_has_everything()
    {
        Fill();
        Assert.True(queue.TryAcquire(other, 1, 1));
        // The first now falls back to what it may have beside others.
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
    public void Who_has_asked_long_ago_no_longer_counts()
    {
        Assert.True(queue.TryAcquire(other, 1, 0));
        queue.Release(other, 1);
        var let = 0;
        while (queue.TryAcquire(hog, 1, 1))
            let++;
        Assert.Equal(10, let);
        queue.Enqueue(new(hog, 1));
        Assert.Null(queue.Next(ContentionWindow));
        Assert.NotNull(queue.Next(ContentionWindow + 1));
    }

    [Fact]
    public void Who_is_held_up_by_another_is_not_taken_for_gone()
    {
        Assert.True(queue.TryAcquire(other, 1, 0));
        for (var i = 0; i < 10; i++)
            Assert.True(queue.TryAcquire(hog, 1, 1));
        Assert.False(queue.TryAcquire(hog, 1, 5 * ContentionWindow));
        // But one whose connection is dead does not hold the others up for ever.
        Assert.True(queue.TryAcquire(hog, 1, 100 * ContentionWindow));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 5)]
    [InlineData(7, 2)]
    public void Two_who_always_want_more_get_equally_much_whatever_their_requests_cost(long cost, long otherCost)
    {
        var full = new FairQueue(new(PerClient: 20, PerClientContended: 20, Total: 20, ContentionWindow));
        var costs = new Dictionary<FairShare, long> { [hog] = cost, [other] = otherCost };
        var served = new Dictionary<FairShare, long> { [hog] = 0, [other] = 0 };
        var underWay = new Queue<FairQueueEntry>();
        // One keeps a hundred times as many waiting.
        for (var i = 0; i < 1000; i++)
            Ask(i % 100 == 0 ? other : hog);
        for (var step = 0; step < 3000; step++)
        {
            while (full.Next(step) is { } next)
                underWay.Enqueue(next);
            var done = underWay.Dequeue();
            full.Release(done.Share, done.Cost);
            served[done.Share] += done.Cost;
            Ask(done.Share);
        }
        Assert.InRange((double)served[hog] / served[other], 0.95, 1.05);

        void Ask(FairShare share)
        {
            if (!full.TryAcquire(share, costs[share], 0))
                full.Enqueue(new(share, costs[share]));
            else
                underWay.Enqueue(new(share, costs[share]));
        }
    }

    [Fact]
    public void What_does_not_fit_into_the_total_is_overtaken_by_nobody()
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
    public void Who_gives_up_leaves_nothing_behind()
    {
        Fill();
        var place = queue.Enqueue(new(hog, 1));
        Assert.True(queue.Cancel(place));
        Assert.False(queue.Cancel(place));
        Assert.Equal(0, queue.Waiting);
        queue.Release(hog, 100);
        Assert.True(queue.TryAcquire(hog, 100, 5));
    }

    void Fill()
    {
        Assert.True(queue.TryAcquire(hog, 100, 0));
    }
}
