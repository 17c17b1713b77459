using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using Store.State.Quotas;

namespace Store.Rpc.Pipeline;

/// <summary>Delays a tenant's writes that exceed its write rate, and schedules its large writes.</summary>
sealed class WriteRateStage(INode node, FlowController flow) : RpcStage
{
    /// <summary>The most seats that a write takes without waiting for <see cref="Scheduler.LargeWrites"/>.</summary>
    const int MaxSmallWriteSeats = 8;

    /// <summary>
    /// A write that takes longer waits for its own tenant's keys or seats, and must not delay others.
    /// </summary>
    static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(1);

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        if (call.Share is not { } share || !call.Method.Has(MethodTraits.Writes))
            return default;
        var view = node.View;
        if (WriteCost.Of(view, call.Request!, call.RequestBytes, call.Cost) is not { } cost)
            return default;
        var rate = view.Auth.Tenants.LimitsOf(call.Tenant!).WriteBytesPerSecond;
        var limit = cost.CanAdd ? share.Additions : share.Removals;
        // Waiting writes count as long-lived memory, whose threshold leaves room for the tenant's other requests.
        var canWait = call.Connection!.Memory.HasCapacity(MemoryUse.LongLived);
        var seats = Scheduler.SeatsFor(cost.Data + cost.Work);
        var isLarge = seats > MaxSmallWriteSeats;
        if (isLarge && !call.Connection.Memory.HasCapacity(MemoryUse.Request))
            return new(StoreError.TooManyRequests);
        if (limit.Reserve(cost.At(rate), rate, canWait) is not { } delay)
            return new(StoreError.TenantWriteRate);
        call.MaxKeyVisits = cost.MaxKeyVisits;
        return delay > TimeSpan.Zero || isLarge ? WaitAsync(call, limit, delay, cost.At(rate), seats) : default;
    }

    public override RpcResult OnResponse(RpcCall call, RpcResult response)
    {
        // The turn ends before the response is sent, so that a client that does not read cannot keep it.
        OnEnd(call);
        return response;
    }

    public override void OnEnd(RpcCall call) => call.LargeWriteEnded?.TrySetResult();

    /// <summary>Waits without any seats, so that the write blocks no other request.</summary>
    async ValueTask<RpcResult> WaitAsync(RpcCall call, WriteRateLimit limit, TimeSpan delay, long cost, long seats)
    {
        var hadSeats = call.Permit is not null;
        call.Permit?.Dispose();
        call.Permit = null;
        // The turn of a large write comes soon, so it keeps its reservation, which makes the tenant's next ones wait.
        if (delay > TimeSpan.Zero || call.Incoming is not { HasMemoryPermit: true })
        {
            call.Incoming?.Dispose();
            call.Incoming = null;
            call.Charge(call.RequestBytes);
        }
        if (delay > TimeSpan.Zero)
            await limit.WaitAsync(delay, cost, call.Aborted);
        // A call that can block for hours, such as a campaign, takes seats for each of its steps instead.
        if (!hadSeats)
            return default;
        var largeWrites = flow.Scheduler.LargeWrites;
        if (seats > MaxSmallWriteSeats)
            _ = HoldTurnAsync(call, await call.AcquireAsync(largeWrites, seats));
        var heldSeats = Math.Max(Math.Min(seats, largeWrites.Budget), Scheduler.SeatsFor(call.RequestBytes));
        call.Permit = await call.AcquireAsync(flow.Scheduler.Seats, heldSeats);
        return default;
    }

    static async Task HoldTurnAsync(RpcCall call, FairLimiter.Permit turn)
    {
        call.LargeWriteEnded = new TaskCompletionSource();
        using (turn)
            await call.LargeWriteEnded.Task.WaitAsync(MaxTurn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
