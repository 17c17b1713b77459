using System.Diagnostics;
using Store.Node.Replication;
using Store.Rpc.Calls;
using Store.Rpc.SlowLog;

namespace Store.Rpc.Pipeline;

/// <summary>Records metrics, trace spans and the slow log.</summary>
sealed class TelemetryStage(INode node, RunningRequests running, SlowRequestLog slowLog) : RpcStage
{
    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        var method = call.Method;
        call.StartedAt = Stopwatch.GetTimestamp();
        if (method.Metrics is { } metrics)
        {
            metrics.Started();
            call.Span = RpcSpan.Start(call.Http, method);
        }
        if (call.Stream is null)
            call.Trace = running.Enter(method.Path, call.Client, call.StartedAt, method.SlowLogKey);
        return default;
    }

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        call.Trace?.Take(call.Payload);
        if (call.Stream is not null)
            call.Method.Metrics?.Received();
        return default;
    }

    public override void OnEnd(RpcCall call)
    {
        var (trace, code) = (call.Trace, call.Status.StatusCode);
        var took = Stopwatch.GetElapsedTime(call.StartedAt);
        call.Method.Metrics?.Ended(took, code, onlyRead: trace?.Write is null);
        trace?.Leaderless = node.Timings.Leaderless;
        if (trace is not null && took > slowLog.Threshold && call.Method.Flow == FlowClass.Limited)
        {
            trace.Standstill = node.LastPause;
            slowLog.Report(trace, took, code);
        }
        call.Span.End(code, trace);
        trace?.End();
    }
}
