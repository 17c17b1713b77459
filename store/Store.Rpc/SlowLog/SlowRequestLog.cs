using System.Diagnostics;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;

namespace Store.Rpc.SlowLog;

/// <summary>The latency thresholds above which a request is logged.</summary>
/// <param name="Apply">The threshold for applying a batch of log entries or reading a range.</param>
/// <param name="Request">The threshold for a whole unary call.</param>
public sealed record SlowLogOptions(TimeSpan Apply, TimeSpan Request);

/// <summary>Logs slow requests with the same messages as etcd, plus a breakdown of the time by step.</summary>
sealed class SlowRequestLog(SlowLogOptions limits, TimeProvider time, ILogger logger)
{
    readonly TokenBucket requests = TokenBucket.ForLogLines(time),
        reads = TokenBucket.ForLogLines(time);

    /// <summary>The lower of the two thresholds. Faster requests are never logged.</summary>
    public TimeSpan Threshold { get; } = limits.Apply < limits.Request ? limits.Apply : limits.Request;

    public void Report(RunningRequest request, TimeSpan took, StatusCode code, string? tenant = null)
    {
        KeyValuePair<string, object?>[] ofTenant = tenant is null ? [] : [new("tenant", tenant)];
        var end = request.Started + (long)(took.TotalSeconds * Stopwatch.Frequency);
        var steps = RequestSteps.Build(request, end);
        var reading = TimeSpan.FromTicks(
            steps.Where(step => step.Name == RequestSteps.Reading).Sum(step => step.Duration.Ticks)
        );
        if (reading > limits.Apply && reads.TryAcquire(out var suppressedReads))
            Warn(
                "SlowRange",
                "apply request took too long",
                [
                    new("took", GoDuration.Format(reading)),
                    new("expected-duration", GoDuration.Format(limits.Apply)),
                    new("prefix", "read-only range "),
                    new("request", $"key:\"{request.Key}\" "),
                    new("response", $"size:{request.ResponseBytes}"),
                    .. ofTenant,
                    new("suppressed", suppressedReads),
                ]
            );
        if (took <= limits.Request || !requests.TryAcquire(out var suppressed))
            return;
        Warn(
            "SlowRequest",
            "request stats",
            [
                new("start time", LogEntry.FormatTime(time.GetLocalNow() - took)),
                new("time spent", GoDuration.Format(took)),
                new("remote", request.Client.Name),
                .. ofTenant,
                new("response type", request.Path),
                new("request size", request.MessageBytes),
                new("response size", request.ResponseBytes),
                new("request content", request.Key.Length > 0 ? $"key:\"{request.Key}\"" : ""),
                new("code", code.ToString()),
                new("steps", steps.Select(step => step.ToString())),
                new("suppressed", suppressed),
            ]
        );
    }

    void Warn(string name, string message, KeyValuePair<string, object?>[] fields) =>
        logger.Log(LogLevel.Warning, new EventId(0, name), fields, null, (_, _) => message);
}
