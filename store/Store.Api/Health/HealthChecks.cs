using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Store.Api.Maintenance;
using Store.Node.Loop;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Http;
using Store.Rpc.Pipeline;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Engine;
using Store.State.Quotas;
using Store.State.Replicas;
using Store.Telemetry.Throttling;

namespace Store.Api.Health;

/// <summary>
/// Serves /health, /livez, and /readyz. The response bodies match etcd's, because kubelets, load balancers, and
/// kube-apiserver read them.
/// </summary>
public sealed class HealthChecks(INode node, TimeSpan timeout, ILogger logger)
{
    /// <summary>Rate-limits failure logs, because any client can call these endpoints at any rate.</summary>
    readonly TokenBucket failureLogLimiter = TokenBucket.ForLogLines(TimeProvider.System);

    public MemberRole Role { get; init; } = MemberRole.WithoutSites;

    Check Serializable => new("serializable_read", _ => new(SerializableProblem()));

    Check[] Ready =>
        [
            new("data_corruption", _ => new(node.IsCorrupt ? "alarm activated: CORRUPT" : node.Status.RecoveryText)),
            Serializable,
            new("linearizable_read", LinearizableProblemAsync),
            new("non_learner", _ => new(node.IsLearner ? "failed due to the member being a learner" : null)),
        ];

    sealed record Check(string Name, Func<CancellationToken, ValueTask<string?>> ProblemAsync);

    public Task LivezAsync(HttpContext http) => ProbeAsync(http, "livez", [Serializable]);

    public Task ReadyzAsync(HttpContext http) => ProbeAsync(http, "readyz", Ready);

    public async Task HealthAsync(HttpContext http)
    {
        if (!await PlainResponse.AcceptGetAsync(http))
            return;
        var excluded = http.Request.Query["exclude"];
        var serializable = http.Request.Query["serializable"] == "true";
        var problem = AlarmProblem(excluded)
            ?? (serializable ? null : node.Status.RecoveryText)
            ?? LeaderProblem(serializable)
            ?? (serializable ? null : SitesProblem())
            ?? await RangeProblemAsync(serializable, http.RequestAborted)
            ?? MemoryProblem(http.Request.Query);
        if (problem is null)
            HealthMetrics.Successes.Add();
        else
            HealthMetrics.Failures.Add();
        await RespondAsync(http, problem is null, HealthBody(problem) + (problem is null ? "" : "\n"));
    }

    /// <summary>
    /// Formats the /health response with etcd's two fields in the same order. The reason is escaped because it can be
    /// an arbitrary exception message.
    /// </summary>
    public static string HealthBody(string? problem)
    {
        var reason = JsonEncodedText.Encode(problem ?? "", JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        return $$"""{"health":"{{(problem is null ? "true" : "false")}}","reason":"{{reason}}"}""";
    }

    string? AlarmProblem(StringValues excluded)
    {
        foreach (var alarm in node.Alarms)
        {
            // A corruption alarm for another member does not affect the health of this member.
            if (alarm.Alarm == AlarmType.Corrupt && !node.IsCorrupt)
                continue;
            var name = alarm.Alarm.ToString().ToUpperInvariant();
            if (excluded.Contains(name))
                continue;
            if (failureLogLimiter.TryAcquire(out var suppressed))
                HealthLog.HealthWithAlarm(logger, MaintenanceService.FormatAlarm(alarm), suppressed);
            return "ALARM " + name;
        }

        return null;
    }

    /// <summary>Readiness is not affected, because the other sites must be able to reach a waiting member.</summary>
    string? SitesProblem() => Role.AwaitsResume(node.View) ? $"WAITING FOR SITES: {MemberRole.ResumeAdvice}" : null;

    /// <summary>
    /// Reports a full state like a NOSPACE alarm. It does not fail the requests of Kubernetes probes, which exclude
    /// that alarm or choose a consistency, because clients need the member to delete keys and compact.
    /// </summary>
    string? MemoryProblem(IQueryCollection query) =>
        node.View is var view
        && StatePressure.IsFull(view)
        && !query["exclude"].Contains("NOSPACE")
        && !query.ContainsKey("serializable")
            ? $"STATE LIMIT: delete keys and compact, or {MemoryBudget.AdviceFor(view)}"
            : null;

    string? LeaderProblem(bool serializable)
    {
        if (serializable || node.ExpectsLeader)
            return null;
        if (failureLogLimiter.TryAcquire(out var suppressed))
            HealthLog.HealthWithoutLeader(logger, suppressed);
        return "RAFT NO LEADER";
    }

    async ValueTask<string?> RangeProblemAsync(bool serializable, CancellationToken cancellationToken)
    {
        var problem = serializable ? SerializableProblem() : await LinearizableProblemAsync(cancellationToken);
        if (problem is null)
            return null;
        if (failureLogLimiter.TryAcquire(out var suppressed))
            HealthLog.HealthWithoutReads(logger, problem, suppressed);
        return "RANGE ERROR:" + problem;
    }

    /// <summary>
    /// Serves /livez or /readyz. <c>?verbose</c> lists every check, <c>?exclude=name</c> skips a check, and
    /// <c>/readyz/name</c> runs a single check.
    /// </summary>
    async Task ProbeAsync(HttpContext http, string name, Check[] checks)
    {
        if (!await PlainResponse.AcceptGetAsync(http))
            return;
        var excluded = http.Request.Query["exclude"];
        // With ?degraded=true, a member whose data is partially corrupt stays in the load balancer as long as it still
        // serves the intact data.
        if (
            http.Request.Query["degraded"] == "true"
            && node is { Condition: StateCondition.Degraded, View.Cluster.IsCorrupt: false }
        )
            excluded = StringValues.Concat(excluded, "data_corruption");
        var single = http.Request.Path.Value![$"/{name}".Length..].Trim('/');
        Check[] chosen = [.. checks.Where(c => single.Length == 0 ? !excluded.Contains(c.Name) : c.Name == single)];
        if (single.Length > 0 && chosen.Length == 0)
        {
            await PlainResponse.NotFoundAsync(http);
            return;
        }

        var details = "";
        var healthy = true;
        foreach (var check in chosen)
        {
            var problem = await check.ProblemAsync(http.RequestAborted);
            healthy &= problem is null;
            details += problem is null ? $"[+]{check.Name} ok\n" : $"[-]{check.Name} failed: {problem}\n";
            HealthMetrics.Record(name, check.Name, problem is null);
        }

        if (!healthy && failureLogLimiter.TryAcquire(out var suppressed))
            HealthLog.HealthCheckFailed(
                logger,
                http.Request.Path,
                details,
                StatusCodes.Status503ServiceUnavailable,
                suppressed
            );
        if (healthy)
            await RespondAsync(http, healthy, http.Request.Query.ContainsKey("verbose") ? details + "ok\n" : "ok\n");
        else // Append an empty line, as Go's http.Error does.
            await RespondAsync(http, healthy, details + "\n");
    }

    /// <summary>
    /// Writes the response with a plain text content type, even if the body is JSON. This matches etcd, which relies on
    /// Go's content type detection and therefore reports JSON as plain text.
    /// </summary>
    static Task RespondAsync(HttpContext http, bool healthy, string body) =>
        PlainResponse.WriteAsync(
            http,
            healthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable,
            PlainResponse.Text,
            body
        );

    /// <summary>
    /// Performs a serializable read and returns its error, if any. etcd uses this check to detect deadlocks, so this
    /// method also reports a stuck replica loop.
    /// </summary>
    string? SerializableProblem()
    {
        if (node.IsStuck)
            return $"the replica loop has made no progress for {node.Stalled.TotalSeconds:F0}s";
        try
        {
            var result = node.View.Range(
                new RangeRequest
                {
                    Key = ByteString.CopyFromUtf8("health"),
                    Limit = 1,
                    Serializable = true,
                }
            );
            return result.Error is StoreError.None or StoreError.KeysLocked
                ? null
                : StatusMapping.ToStatus(result.Error).Detail;
        }
        catch (EngineException exception) when (exception.IsCorruption)
        {
            // The data_corruption check reports this error. Failing /livez would cause a restart, which does not repair
            // corruption.
            return null;
        }
        catch (Exception exception)
        {
            return exception.Message;
        }
    }

    async ValueTask<string?> LinearizableProblemAsync(CancellationToken cancellationToken)
    {
        try
        {
            var error = await node.ReadIndexAsync(cancellationToken).AsTask().WaitAsync(timeout, cancellationToken);
            if (error == StoreError.None)
                error = node.StateError;
            // A rolling restart must not stop the confirmed members before this one has reached them.
            if (error == StoreError.None && !Role.Confirmation.IsSettled)
                error = StoreError.ClusterWaiting;
            return error == StoreError.None ? SerializableProblem() : StatusMapping.ToStatus(error).Detail;
        }
        catch (TimeoutException)
        {
            return StatusMapping.ToStatus(StoreError.Timeout).Detail;
        }
    }
}
