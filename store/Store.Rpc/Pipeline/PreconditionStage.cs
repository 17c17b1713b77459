using Store.Node.Replication;
using Store.Rpc.Calls;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Rejects malformed requests, and calls that this member cannot serve because it is a learner, is being rebuilt or has
/// no leader. A stream also ends when the server stops, the leader is lost or the state turns out to be corrupt.
/// </summary>
sealed class PreconditionStage(INode node, LeaderLossMonitor leaderLoss, CancellationToken stopping) : RpcStage
{
    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        if (call.Stream is not { } stream)
            return default;
        // Subscribe first, so that a change is seen either by the check below or through its token.
        stream.EndWhen(StoreError.Stopped, stopping);
        if (!call.Method.Has(MethodTraits.WhileRebuilding))
            stream.EndWhen(StoreError.MemberRebuilding, node.Distrusted);
        var error = CheckMember(call);
        if (RequiresLeader(call))
            stream.EndWhen(StoreError.NoLeader, leaderLoss.Lost);
        return new(error);
    }

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call) =>
        new(
            call.Stream is null && CheckMember(call) is not StoreError.None and var error
                ? error
                : call.Method.Check(call.Request!)
        );

    StoreError CheckMember(RpcCall call)
    {
        if (node.IsRebuilding && !call.Method.Has(MethodTraits.WhileRebuilding))
            return StoreError.MemberRebuilding;
        if (!ClientApiVersion.Admit(call.Http.Request.Headers, isStream: call.Stream is not null))
            return StoreError.InvalidClientApiVersion;
        if (node.IsLearner && !call.Method.IsServedByLearners(call.Request))
            return StoreError.NotSupportedForLearner;
        return !node.ExpectsLeader && RequiresLeader(call) ? StoreError.NoLeader : StoreError.None;
    }

    static bool RequiresLeader(RpcCall call) => call.Http.Request.Headers["hasleader"].Contains("true");
}
