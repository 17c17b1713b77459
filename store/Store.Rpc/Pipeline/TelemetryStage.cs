using System.Diagnostics;
using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.Monitoring;
using Store.Rpc.SlowLog;

namespace Store.Rpc.Pipeline;

/// <summary>Records metrics and trace spans, and logs slow requests.</summary>
sealed class TelemetryStage(INode node, RunningRequests running, TenantActivity tenants, SlowRequestLog slowLog)
    : RpcStage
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
        call.Trace?.RecordMessage(call.Payload);
        if (call.Stream is not null)
            call.Method.Metrics?.Received();
        return default;
    }

    public override void OnEnd(RpcCall call)
    {
        var trace = call.Trace;
        var code = call.Status.StatusCode;
        var duration = Stopwatch.GetElapsedTime(call.StartedAt);
        call.Method.Metrics?.Ended(duration, code, isReadOnly: trace?.Write is null);
        if (call.Tenant is { } tenant)
            tenants.Record(tenant, call, duration);
        trace?.Leaderless = node.Timings.Leaderless;
        if (trace is not null && duration > slowLog.Threshold && call.Method.Flow == FlowClass.Limited)
        {
            trace.Pause = node.LongestPauseSince(call.StartedAt);
            slowLog.Report(trace, duration, code, call.Tenant?.Name);
        }
        call.Span.End(code, trace);
        trace?.End();
    }
}
