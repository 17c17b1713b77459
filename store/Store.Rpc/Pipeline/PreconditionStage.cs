using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Rejects malformed requests. Also rejects calls that this member cannot serve because it is a learner, is being
/// rebuilt, replays its log, or has no leader. Open streams are terminated when the server stops, the leader is lost,
/// or data corruption is detected.
/// </summary>
sealed class PreconditionStage(INode node, FairLimiter scans, LeaderLossMonitor leaderLoss, Shutdown shutdown)
    : RpcStage
{
    /// <summary>Validating a larger transaction is a scan, because each put is compared with each deletion.</summary>
    const int QuickElements = 1_000;

    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        if (call.Stream is not { } stream)
            return default;
        // Register the cancellation tokens before checking the member's state, so that a concurrent state change cannot
        // be missed.
        var isEndless = call.Method.IsDuplex || call.Method.Has(MethodTraits.Endless);
        stream.EndWhen(StoreError.Stopped, isEndless ? shutdown.Started : shutdown.Overdue);
        stream.Stopped = shutdown.GraceEnded;
        if (!call.Method.Has(MethodTraits.WithoutState))
            stream.EndWhen(StoreError.MemberRebuilding, node.StateInvalidated);
        var error = CheckMember(call);
        if (RequiresLeader(call))
            stream.EndWhen(StoreError.NoLeader, leaderLoss.LeaderLost);
        return new(error);
    }

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call) =>
        call.Elements > QuickElements ? CheckInTurnAsync(call) : CheckAsync(call);

    async ValueTask<RpcResult> CheckInTurnAsync(RpcCall call)
    {
        using var permit = await call.AcquireAsync(scans);
        return await CheckAsync(call);
    }

    ValueTask<RpcResult> CheckAsync(RpcCall call) =>
        new(
            call.Stream is null && CheckMember(call) is { Failed: true } rejection
                ? rejection
                : call.Method.Check(call.Request!)
        );

    RpcResult CheckMember(RpcCall call)
    {
        if (node.StateError is not StoreError.None and var error && !call.Method.Has(MethodTraits.WithoutState))
            return error;
        if (!ClientApiVersion.Admit(call.Http.Request.Headers, isStream: call.Stream is not null))
            return StoreError.InvalidClientApiVersion;
        if (node.IsLearner && LearnerRule.Check(call, node.ExpectsLeader) is { Failed: true } rejection)
            return rejection;
        return !node.ExpectsLeader && RequiresLeader(call) ? StoreError.NoLeader : StoreError.None;
    }

    static bool RequiresLeader(RpcCall call) => call.Http.Request.Headers["hasleader"].Contains("true");
}
