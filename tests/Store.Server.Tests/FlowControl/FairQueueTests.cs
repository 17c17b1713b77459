using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public class FairQueueTests
{
    readonly FairQueue queue = new(new(Shared: 100, Total: 150));
    readonly FairShare hog = new();
    readonly FairShare other = new();

    [Fact]
    public void A_single_client_gets_the_full_per_client_limit()
    {
        for (var i = 0; i < 100; i++)
            Assert.True(queue.TryAcquire(hog, 1));
        Assert.False(queue.TryAcquire(hog, 1));
    }

    [Fact]
    public void A_light_client_does_not_wait_and_costs_a_busy_one_only_what_it_holds()
    {
        Fill();
        queue.Enqueue(new(hog, 1));
        queue.Enqueue(new(hog, 1));
        Assert.True(queue.TryAcquire(other, 1));
        queue.Release(hog, 2);
        Assert.NotNull(queue.Next());
        Assert.Null(queue.Next());
        queue.Release(other, 1);
        Assert.NotNull(queue.Next());
        Assert.Equal(100, hog.InUse);
    }

    [Theory]
    [InlineData(false, 100)]
    [InlineData(true, 20)]
    public void A_client_exceeds_the_shared_capacity_only_while_the_others_are_quiet(bool isTenant, long alone)
    {
        var seats = new FairQueue(new(Shared: 10, Total: 200) { PerClient = 100, Contended = 6 });
        var busy = new FairShare(isTenant);
        Assert.Equal(alone, TakeAll(seats, busy));
        Run(10, other);
        Assert.Equal(6, seats.LimitOf(busy));
        seats.Release(busy, alone);
        Run(1_000, busy);
        Assert.Equal(alone, TakeAll(seats, busy));

        void Run(int entries, FairShare client)
        {
            for (var entry = 0; entry < entries; entry++)
            {
                Assert.True(seats.TryAcquire(client, 1));
                seats.Release(client, 1);
            }
        }
    }

    [Theory]
    [InlineData(3, 20)]
    [InlineData(1_000, 1)]
    public void A_guaranteed_share_is_available_however_many_clients_keep_their_seats(int attackers, long share)
    {
        var seats = new FairQueue(new(Shared: 100, Total: 150) { GuaranteesShares = true });
        for (var i = 0; i < attackers; i++)
            TakeAll(seats, new FairShare());
        Assert.Equal(share, TakeAll(seats, other));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 5)]
    [InlineData(7, 2)]
    public void Two_saturating_clients_get_equal_shares_regardless_of_request_cost(long cost, long otherCost)
    {
        var full = new FairQueue(new(Shared: 20, Total: 20));
        var costs = new Dictionary<FairShare, long> { [hog] = cost, [other] = otherCost };
        var served = new Dictionary<FairShare, long> { [hog] = 0, [other] = 0 };
        var inFlight = new Queue<FairQueueEntry>();
        // One client keeps a hundred times as many requests queued as the other.
        for (var i = 0; i < 1000; i++)
            Submit(i % 100 == 0 ? other : hog);
        for (var step = 0; step < 3000; step++)
        {
            while (full.Next() is { } next)
                inFlight.Enqueue(next);
            var done = inFlight.Dequeue();
            full.Release(done.Share, done.Cost);
            served[done.Share] += done.Cost;
            Submit(done.Share);
        }
        Assert.InRange((double)served[hog] / served[other], 0.95, 1.05);

        void Submit(FairShare share)
        {
            if (!full.TryAcquire(share, costs[share]))
                full.Enqueue(new(share, costs[share]));
            else
                inFlight.Enqueue(new(share, costs[share]));
        }
    }

    [Fact]
    public void Small_requests_overtake_one_that_waits_for_the_total_limit_only_until_they_have_had_as_much()
    {
        Fill();
        var large = new FairShare();
        queue.Enqueue(new(large, 60));
        Assert.Null(queue.Next());
        var overtaken = 0;
        for (; overtaken < 100 && queue.TryAcquire(other, 1); overtaken++)
            queue.Release(other, 1);
        Assert.Equal(59, overtaken);
        queue.Release(hog, 10);
        Assert.Same(large, queue.Next()!.Share);
    }

    [Fact]
    public void A_client_whose_entry_took_long_waits_behind_later_ones()
    {
        var thread = new FairQueue(new(Shared: 1, Total: 1));
        Assert.True(thread.TryAcquire(hog, 1));
        thread.Enqueue(new(hog, 1));
        thread.Enqueue(new(other, 1));
        thread.Release(hog, 1, debt: 500);
        Assert.Same(other, thread.Next()!.Share);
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
        Assert.True(queue.TryAcquire(hog, 100));
    }

    static long TakeAll(FairQueue seats, FairShare share)
    {
        while (seats.TryAcquire(share, 1)) { }
        return share.InUse;
    }

    void Fill()
    {
        Assert.True(queue.TryAcquire(hog, 100));
    }
}
