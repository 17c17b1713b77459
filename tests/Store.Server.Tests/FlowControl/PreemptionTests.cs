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

    [Fact]
    public void A_call_that_waits_for_its_proposal_is_not_aborted()
    {
        Hold(90, isProposing: true);
        Hold(60);
        time.Advance(Preemption.GracePeriod);
        Request(55);
        Assert.Equal([60], aborted);
    }

    [Fact]
    public void A_small_call_does_not_wait_behind_two_that_each_need_all_memory()
    {
        Hold(100);
        time.Advance(Preemption.GracePeriod);
        Request(100);
        var small = new FairShare(isTenant: true);
        while (queue.TryAcquire(small, 10))
            queue.Release(small, 10);
        Request(10);
        Assert.Equal([100], aborted);
    }

    void Hold(long cost, bool isProposing = false)
    {
        var share = new FairShare(isTenant: true);
        Assert.True(queue.TryAcquire(share, cost));
        preemption.Add(share, cost, new Call(isProposing, () => aborted.Add(cost)));
    }

    void Request(long cost)
    {
        queue.Enqueue(new(new FairShare(isTenant: true), cost));
        Assert.Null(queue.Next());
        preemption.MakeRoom(queue);
    }

    sealed record Call(bool IsProposing, Action OnAbort) : IPreemptible
    {
        public void Abort() => OnAbort();
    }
}
