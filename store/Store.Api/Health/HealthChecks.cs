using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Store.Api.Maintenance;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Http;
using Store.Rpc.Wire;
using Store.State;
using Store.Telemetry.Throttling;

namespace Store.Api.Health;

/// <summary>/health, /livez and /readyz as etcd answers them: kubelets, load balancers and
/// kube-apiserver read the bodies.</summary>
public sealed class HealthChecks(INode loop, TimeSpan timeout, ILogger logger)
{
    /// <summary>Anybody may ask, and as often as they like.</summary>
    readonly TokenBucket failures = TokenBucket.ForLogLines(TimeProvider.System);

    Check Serializable => new("serializable_read", _ => new(SerializableProblem()));

    Check[] Ready =>
        [
            new("data_corruption", _ => new(loop.IsCorrupt ? "alarm activated: CORRUPT" : loop.Status.RecoveryText)),
            Serializable,
            new("linearizable_read", LinearizableProblemAsync),
            new("non_learner", _ => new(loop.IsLearner ? "failed due to the member being a learner" : null)),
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
            ?? (serializable ? null : loop.Status.RecoveryText)
            ?? LeaderProblem(serializable)
            ?? await RangeProblemAsync(serializable, http.RequestAborted);
        if (problem is null)
            HealthMetrics.Successes.Add();
        else
            HealthMetrics.Failures.Add();
        await AnswerAsync(http, problem is null, HealthBody(problem) + (problem is null ? "" : "\n"));
    }

    /// <summary>etcd's two fields, in its order. The reason may be any exception's message, so it is escaped.</summary>
    public static string HealthBody(string? problem)
    {
        var reason = JsonEncodedText.Encode(problem ?? "", JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        return $$"""{"health":"{{(problem is null ? "true" : "false")}}","reason":"{{reason}}"}""";
    }

    string? AlarmProblem(StringValues excluded)
    {
        foreach (var alarm in loop.Alarms)
        {
            // The alarm of another member does not affect this one.
            if (alarm.Alarm == AlarmType.Corrupt && !loop.IsCorrupt)
                continue;
            var name = alarm.Alarm.ToString().ToUpperInvariant();
            if (excluded.Contains(name))
                continue;
            if (failures.TryAcquire(out var suppressed))
                HealthLog.HealthWithAlarm(logger, MaintenanceService.TextOf(alarm), suppressed);
            return "ALARM " + name;
        }

        return null;
    }

    string? LeaderProblem(bool serializable)
    {
        if (serializable || loop.ExpectsLeader)
            return null;
        if (failures.TryAcquire(out var suppressed))
            HealthLog.HealthWithoutLeader(logger, suppressed);
        return "RAFT NO LEADER";
    }

    async ValueTask<string?> RangeProblemAsync(bool serializable, CancellationToken cancellationToken)
    {
        var problem = serializable ? SerializableProblem() : await LinearizableProblemAsync(cancellationToken);
        if (problem is null)
            return null;
        if (failures.TryAcquire(out var suppressed))
            HealthLog.HealthWithoutReads(logger, problem, suppressed);
        return "RANGE ERROR:" + problem;
    }

    /// <summary>?verbose lists every check, ?exclude=name leaves one out, /readyz/name asks one alone.</summary>
    async Task ProbeAsync(HttpContext http, string name, Check[] checks)
    {
        if (!await PlainResponse.AcceptGetAsync(http))
            return;
        var excluded = http.Request.Query["exclude"];
        // With ?degraded=true, a member that serves what it can of a corrupt state stays behind its load balancer.
        if (
            http.Request.Query["degraded"] == "true"
            && loop is { Condition: StateCondition.Degraded, View.Cluster.IsCorrupt: false }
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

        if (!healthy && failures.TryAcquire(out var suppressed))
            HealthLog.HealthCheckFailed(
                logger,
                http.Request.Path,
                details,
                StatusCodes.Status503ServiceUnavailable,
                suppressed
            );
        if (healthy)
            await AnswerAsync(http, healthy, http.Request.Query.ContainsKey("verbose") ? details + "ok\n" : "ok\n");
        else // An empty line follows, as Go's http.Error has it.
            await AnswerAsync(http, healthy, details + "\n");
    }

    /// <summary>As text, JSON as well: etcd leaves the type to Go, which finds text.</summary>
    static Task AnswerAsync(HttpContext http, bool healthy, string body) =>
        PlainResponse.WriteAsync(
            http,
            healthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable,
            PlainResponse.Text,
            body
        );

    /// <summary>In etcd this check is what detects a deadlock, so a stuck replica loop is reported here too.</summary>
    string? SerializableProblem()
    {
        if (loop.IsStuck)
            return $"the replica loop has made no progress for {loop.Stalled.TotalSeconds:F0}s";
        try
        {
            var result = loop.View.Range(
                new RangeRequest
                {
                    Key = ByteString.CopyFromUtf8("health"),
                    Limit = 1,
                    Serializable = true,
                }
            );
            return result.Error == StoreError.None ? null : StatusMapping.ToStatus(result.Error).Detail;
        }
        catch (EngineException exception) when (exception.IsCorruption)
        {
            // data_corruption reports it. A failed /livez would cause a restart, which repairs nothing.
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
            var error = await loop.ReadIndexAsync(cancellationToken).AsTask().WaitAsync(timeout, cancellationToken);
            return error == StoreError.None ? SerializableProblem() : StatusMapping.ToStatus(error).Detail;
        }
        catch (TimeoutException)
        {
            return StatusMapping.ToStatus(StoreError.Timeout).Detail;
        }
    }
}
