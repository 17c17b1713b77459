using System.Collections.Frozen;
using System.Diagnostics;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Store.Server;

/// <summary>
/// A span for each RPC, "etcdserverpb.KV/Range", and in it the one that etcd names after the work, "range". A client's
/// trace is continued (W3C headers). Without a listener a call costs one comparison.
/// </summary>
static class RpcSpans
{
    static readonly ActivitySource Source = new(OtlpTraces.SourceName);

    static readonly FrozenDictionary<string, string> Works = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["/etcdserverpb.KV/Range"] = "range",
        ["/etcdserverpb.KV/RangeStream"] = "range_stream",
        ["/etcdserverpb.KV/Put"] = "put",
        ["/etcdserverpb.KV/DeleteRange"] = "delete_range",
        ["/etcdserverpb.KV/Txn"] = "txn",
        ["/etcdserverpb.KV/Compact"] = "compact",
        ["/etcdserverpb.Watch/Watch"] = "watch",
        ["/etcdserverpb.Lease/LeaseGrant"] = "lease_grant",
        ["/etcdserverpb.Lease/LeaseRevoke"] = "lease_revoke",
        ["/etcdserverpb.Lease/LeaseKeepAlive"] = "lease_keep_alive",
        ["/etcdserverpb.Lease/LeaseTimeToLive"] = "lease_time_to_live",
        ["/etcdserverpb.Lease/LeaseLeases"] = "lease_leases",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static RpcSpan Start(HttpContext http) => Source.HasListeners() ? Begin(http) : default;

    static RpcSpan Begin(HttpContext http)
    {
        var path = http.Request.Path.Value!;
        var headers = http.Request.Headers;
        _ = ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out var parent);
        var rpc = Source.StartActivity(path[1..], ActivityKind.Server, parent);
        if (rpc is null)
            return default;
        var parts = path.Split('/');
        rpc.SetTag("rpc.system", "grpc").SetTag("rpc.service", parts[1]).SetTag("rpc.method", parts[^1]);
        return new(rpc, Works.TryGetValue(path, out var work) ? Source.StartActivity(work) : null);
    }

    /// <summary>
    /// Spans for what the call has waited for, told afterwards: whether they are wanted, and what they were, is known
    /// only then.
    /// </summary>
    public static void AddSteps(Activity parent, RunningRequest request)
    {
        var (now, end) = (DateTimeOffset.UtcNow, Stopwatch.GetTimestamp());
        foreach (var step in RequestSteps.Of(request, end))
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

/// <summary>What was started for one RPC; nothing, mostly.</summary>
readonly struct RpcSpan(Activity? rpc, Activity? work)
{
    /// <param name="request">Null where no steps are known.</param>
    public void End(StatusCode code, RunningRequest? request = null)
    {
        if (rpc is null)
            return;
        if (request is not null)
            RpcSpans.AddSteps(work ?? rpc, request);
        work?.Dispose();
        rpc.SetTag("rpc.grpc.status_code", (int)code);
        if (code != StatusCode.OK)
            rpc.SetStatus(ActivityStatusCode.Error);
        rpc.Dispose();
    }
}
