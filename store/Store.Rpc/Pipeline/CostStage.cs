using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Sets <see cref="RpcCall.Cost"/>. Estimating an expensive request is a scan, which must take turns.
/// </summary>
sealed class CostStage(INode node, FlowController flow) : RpcStage
{
    /// <summary>The limits of an estimate that takes about a millisecond.</summary>
    const long QuickResponseBytes = 4 << 20,
        QuickKeyVisits = 50_000;

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        if (!call.Method.Has(MethodTraits.Writes))
            return default;
        call.Cost = node.View.EstimateCost(call.Request, QuickResponseBytes, QuickKeyVisits);
        return call.Cost is { ResponseCost: <= QuickResponseBytes, KeyVisits: <= QuickKeyVisits }
            ? default
            : EstimateFullyAsync(call);
    }

    async ValueTask<RpcResult> EstimateFullyAsync(RpcCall call)
    {
        using var permit = await call.AcquireAsync(flow.Scheduler.Scans);
        call.Cost = node.View.EstimateCost(call.Request, flow.Bytes.Responses.Budget);
        return default;
    }
}
