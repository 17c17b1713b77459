using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using Store.State.Quotas;

namespace Store.Rpc.Pipeline;

/// <summary>Delays the writes of a tenant that exceeds its write rate or writes in bulk.</summary>
sealed class WriteRateStage(INode node, FlowController flow) : RpcStage
{
    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        if (call.Share is not { } share || !call.Method.Has(MethodTraits.Writes))
            return default;
        var view = node.View;
        if (WriteCost.Of(view, call.Request!, call.RequestBytes, flow.Bytes.Responses.Budget) is not { } cost)
            return default;
        var rate = view.Auth.Tenants.LimitsOf(call.Tenant!).WriteBytesPerSecond;
        var limit = cost.CanAdd ? share.Additions : share.Removals;
        // Waiting writes count as long-lived memory, whose threshold leaves room for the tenant's other requests.
        var canWait = call.Connection!.Memory.HasCapacity(MemoryUse.LongLived);
        // A tenant with an explicitly configured write rate may use all of it, so the bulk limit does not apply.
        var isThrottled =
            flow.Tenants.Bulk.ShouldThrottle(share, FlowController.RequestCost(call.RequestBytes))
            && call.Method.Flow == FlowClass.Limited
            && call.Tenant!.Record.Limits is not { WriteBytesPerSecond: not 0 };
        if (isThrottled && (!canWait || flow.Tenants.Bulk.Limiter.IsQueueFull(call.Client)))
            return new(StoreError.TenantWriteRate);
        return limit.Reserve(cost.At(rate), rate, canWait) is not { } delay ? new(StoreError.TenantWriteRate)
            : delay > TimeSpan.Zero || isThrottled ? WaitAsync(call, limit, delay, cost.At(rate), isThrottled)
            : default;
    }

    public override RpcResult OnResponse(RpcCall call, RpcResult response)
    {
        // Release the bulk write permit before the response is sent, so that a client that does not read cannot keep
        // it.
        OnEnd(call);
        return response;
    }

    public override void OnEnd(RpcCall call)
    {
        call.BulkPermit?.Dispose();
        call.BulkPermit = null;
    }

    /// <summary>Waits without any permit, so that the write blocks no other request.</summary>
    async ValueTask<RpcResult> WaitAsync(
        RpcCall call,
        WriteRateLimit limit,
        TimeSpan delay,
        long cost,
        bool isThrottled
    )
    {
        var permit = call.Permit;
        permit?.Dispose();
        call.Incoming?.Dispose();
        call.Permit = null;
        call.Incoming = null;
        call.Charge(call.RequestBytes);
        if (delay > TimeSpan.Zero)
            await limit.WaitAsync(delay, cost, call.Aborted);
        if (isThrottled)
            call.BulkPermit = await call.AcquireAsync(flow.Tenants.Bulk.Limiter);
        if (permit is not null)
            call.Permit = await call.AcquireAsync(flow.Requests, FlowController.RequestCost(call.RequestBytes));
        return default;
    }
}
