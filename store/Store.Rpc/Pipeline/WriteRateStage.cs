using Store.Node.Replication;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>Delays the writes of a tenant that exceeds its write rate.</summary>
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
        return limit.Reserve(cost.At(rate), rate, canWait) is not { } delay ? new(StoreError.TenantWriteRate)
            : delay > TimeSpan.Zero ? WaitAsync(call, limit, delay, cost.At(rate))
            : default;
    }

    /// <summary>Waits without any permit, so that the write blocks no other request.</summary>
    async ValueTask<RpcResult> WaitAsync(RpcCall call, WriteRateLimit limit, TimeSpan delay, long cost)
    {
        var permit = call.Permit;
        permit?.Dispose();
        call.Incoming?.Dispose();
        (call.Permit, call.Incoming) = (null, null);
        call.Charge(call.RequestBytes);
        await limit.WaitAsync(delay, cost, call.Aborted);
        if (permit is not null)
            call.Permit = await call.AcquireAsync(flow.Requests, FlowController.RequestCost(call.RequestBytes));
        return default;
    }
}
