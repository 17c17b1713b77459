using Microsoft.Extensions.Time.Testing;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class PreemptionTests
{
    readonly FakeTimeProvider time = new();
    readonly FairQueue queue = new(new(Shared: 100, Total: 150));
    readonly Preemption preemption;
    readonly List<long> aborted = [];

    public PreemptionTests() => preemption = new(time);

    [Fact]
    public void After_the_grace_period_the_largest_holder_loses_only_as_much_as_is_needed()
    {
        Hold(40);
        Hold(60);
        Hold(50);
        Request(55);
        Assert.Empty(aborted);
        time.Advance(Preemption.GracePeriod);
        preemption.MakeRoom(queue);
        preemption.MakeRoom(queue);
        Assert.Equal([60], aborted);
    }

    [Fact]
    public void Two_calls_that_each_need_all_memory_do_not_abort_each_other()
    {
        Hold(100);
        time.Advance(Preemption.GracePeriod);
        Request(100);
        Assert.Empty(aborted);
    }

    void Hold(long cost)
    {
        var share = new FairShare(isTenant: true);
        Assert.True(queue.TryAcquire(share, cost));
        preemption.Add(share, cost, () => aborted.Add(cost));
    }

    void Request(long cost)
    {
        queue.Enqueue(new(new FairShare(isTenant: true), cost));
        Assert.Null(queue.Next());
        preemption.MakeRoom(queue);
    }
}
