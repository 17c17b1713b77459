using System.Diagnostics;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.SlowLog;
using Store.Telemetry.Tracing;

namespace Store.Rpc.Calls;

/// <summary>
/// Holds the trace spans of one call. As in etcd, a call has a span such as "etcdserverpb.KV/Range" and a child span
/// such as "range". The spans continue the client's W3C trace context. When tracing is disabled, the overhead is one
/// comparison per call.
/// </summary>
public readonly struct RpcSpan(Activity? rpc, Activity? work)
{
    static readonly ActivitySource Source = new(OtlpTraces.SourceName);

    public static RpcSpan Start(HttpContext http, RpcMethod method)
    {
        if (!Source.HasListeners())
            return default;
        var headers = http.Request.Headers;
        _ = ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out var parent);
        if (Source.StartActivity(method.Path[1..], ActivityKind.Server, parent) is not { } rpc)
            return default;
        var service = method.Descriptor.Service.FullName;
        var name = method.Descriptor.Name;
        rpc.SetTag("rpc.system", "grpc").SetTag("rpc.service", service).SetTag("rpc.method", name);
        var isTraced = method.Has(MethodTraits.Traced);
        return new(rpc, isTraced ? Source.StartActivity(JsonNamingPolicy.SnakeCaseLower.ConvertName(name)) : null);
    }

    /// <summary>Completes the spans.</summary>
    /// <param name="request">The recorded steps, or <c>null</c> for a stream, whose steps are not recorded.</param>
    public void End(StatusCode code, RunningRequest? request)
    {
        if (rpc is null)
            return;
        if (request is not null)
            AddSteps(work ?? rpc, request);
        work?.Dispose();
        rpc.SetTag("rpc.grpc.status_code", (int)code);
        if (code != StatusCode.OK)
            rpc.SetStatus(ActivityStatusCode.Error);
        rpc.Dispose();
    }

    /// <summary>
    /// Adds a span for each step retroactively, because the steps are known only when the call completes.
    /// </summary>
    static void AddSteps(Activity parent, RunningRequest request)
    {
        var now = DateTimeOffset.UtcNow;
        var end = Stopwatch.GetTimestamp();
        foreach (var step in RequestSteps.Build(request, end))
        {
            using var span = Source.StartActivity(
                step.Name,
                ActivityKind.Internal,
                parent.Context,
                startTime: now - Stopwatch.GetElapsedTime(step.Start, end)
            );
            span?.SetEndTime((now - Stopwatch.GetElapsedTime(step.End, end)).UtcDateTime);
        }
    }
}
