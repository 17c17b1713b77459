using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using Store.State.Quotas;

namespace Store.Rpc.Pipeline;

/// <summary>Delays a tenant's writes that exceed its write rate, and gives expensive writes more seats.</summary>
sealed class WriteRateStage(INode node, FlowController flow) : RpcStage
{
    /// <summary>The most seats that a write takes for its time, so that its client can run other requests.</summary>
    const int MaxWorkSeats = 48;

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        var view = node.View;
        if (
            !call.Method.Has(MethodTraits.Writes)
            || WriteCost.Of(view, call.Request!, call.RequestBytes, call.Cost) is not { } cost
        )
            return default;
        if (call.Share is not { } share)
            return ScheduleAsync(call, WriteCost.OfVisits(call.Cost.KeyVisits));

        var rate = view.Auth.Tenants.LimitsOf(call.Tenant!).WriteBytesPerSecond;
        var limit = cost.CanAdd ? share.Additions : share.Removals;
        // Waiting writes count as long-lived memory, whose threshold leaves room for the tenant's other requests.
        var canWait = call.Connection!.Memory.HasCapacity(MemoryUse.LongLived);
        if (limit.Reserve(cost.At(rate), rate, canWait) is not { } delay)
            return new(StoreError.TenantWriteRate);
        call.MaxKeyVisits = cost.MaxKeyVisits;
        call.WriteBytes = cost.Data + cost.Work + WriteCost.OfDeletions(call.Cost.Deletions);
        return delay > TimeSpan.Zero
            ? RequeueAsync(call, SeatsFor(call, call.WriteBytes), limit.WaitAsync(delay, cost.At(rate), call.Aborted))
            : ScheduleAsync(call, call.WriteBytes);
    }

    static long SeatsFor(RpcCall call, long cost) =>
        Math.Max(Math.Min(Scheduler.SeatsFor(cost), MaxWorkSeats), Scheduler.SeatsFor(call.RequestBytes));

    /// <summary>The call has taken seats for its size, which suffice for most writes.</summary>
    ValueTask<RpcResult> ScheduleAsync(RpcCall call, long cost) =>
        SeatsFor(call, cost) <= 2 * Scheduler.SeatsFor(call.RequestBytes) ? default
        : call.Connection?.Memory.HasCapacity(MemoryUse.Request) == false ? new(StoreError.TooManyRequests)
        : RequeueAsync(call, SeatsFor(call, cost), Task.CompletedTask);

    /// <summary>Waits without any seats, so that the write blocks no other request.</summary>
    async ValueTask<RpcResult> RequeueAsync(RpcCall call, long seats, Task delay)
    {
        // A call that can block for hours, such as a campaign, takes seats for each of its steps instead.
        var hadSeats = call.Permit is not null;
        call.Permit?.Dispose();
        call.Permit = null;
        // Seats come soon, so a large request keeps its reservation, which makes the client's next ones wait.
        if (!delay.IsCompleted || call.Incoming is not { HasMemoryPermit: true })
        {
            call.Incoming?.Dispose();
            call.Incoming = null;
            call.Charge(call.RequestBytes);
        }
        await delay;
        if (hadSeats)
            call.Permit = await call.AcquireAsync(flow.Scheduler.Seats, seats);
        return default;
    }
}
