using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Pipeline;

/// <summary>Sets <see cref="RpcCall.Cost"/>.</summary>
sealed class CostStage(INode node, FlowController flow) : RpcStage
{
    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call) =>
        call.Method.Has(MethodTraits.Writes) ? EstimateAsync(call) : default;

    async ValueTask<RpcResult> EstimateAsync(RpcCall call)
    {
        call.Cost = await node.EstimateAsync(call.Request, call, flow);
        return default;
    }
}
