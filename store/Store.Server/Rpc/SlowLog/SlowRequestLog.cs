using System.Diagnostics;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Tls;

namespace Store.Server;

/// <summary>
/// Says which requests were slow, and why (`--warning-unary-request-duration`, `--warning-apply-duration`), in the
/// words of etcd with the steps behind them.
/// </summary>
sealed class SlowRequestLog(SlownessOptions limits, TimeProvider time, ILogger logger)
{
    readonly TokenBucket requests = TokenBucket.ForLogLines(time),
        reads = TokenBucket.ForLogLines(time);

    /// <summary>Below it nothing is ever said.</summary>
    public TimeSpan Least { get; } = limits.Apply < limits.Request ? limits.Apply : limits.Request;

    public void Tell(RunningRequest request, TimeSpan took, StatusCode code)
    {
        var end = request.Started + (long)(took.TotalSeconds * Stopwatch.Frequency);
        var steps = RequestSteps.Of(request, end);
        var reading = TimeSpan.FromTicks(
            steps.Where(step => step.Name == RequestSteps.Reading).Sum(step => step.Took.Ticks)
        );
        if (reading > limits.Apply && reads.TryAcquire(out var suppressedReads))
            Say(
                "SlowRange",
                "apply request took too long",
                [
                    new("took", GoDuration.Format(reading)),
                    new("expected-duration", GoDuration.Format(limits.Apply)),
                    new("prefix", "read-only range "),
                    new("request", $"key:\"{request.Key}\" "),
                    new("response", $"size:{request.AnswerBytes}"),
                    new("suppressed", suppressedReads),
                ]
            );
        if (took <= limits.Request || !requests.TryAcquire(out var suppressed))
            return;
        Say(
            "SlowRequest",
            "request stats",
            [
                new("start time", LogEntry.FormatTime(time.GetLocalNow() - took)),
                new("time spent", GoDuration.Format(took)),
                new("remote", request.Client.Name),
                new("response type", request.Path),
                new("request size", request.MessageBytes),
                new("response size", request.AnswerBytes),
                new("request content", request.Key.Length > 0 ? $"key:\"{request.Key}\"" : ""),
                new("code", code.ToString()),
                new("steps", steps.Select(step => step.ToString())),
                new("suppressed", suppressed),
            ]
        );
    }

    void Say(string name, string message, KeyValuePair<string, object?>[] fields) =>
        Log.Write(logger, LogLevel.Warning, name, message, fields);
}
