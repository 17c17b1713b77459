using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;

namespace Testing;

/// <summary>The errors and latencies of one kind of request. This class is thread-safe.</summary>
public sealed class Outcomes
{
    readonly ConcurrentQueue<TimeSpan> latencies = [];

    public ConcurrentDictionary<string, int> Errors { get; } = new(StringComparer.Ordinal);

    public int Successes => latencies.Count;

    /// <param name="fraction">The quantile of the successful requests, which is 1 for the slowest.</param>
    public TimeSpan Latency(double fraction) => latencies.Order().ElementAtOrDefault((int)(fraction * (Successes - 1)));

    /// <summary>Returns the response, or <c>null</c> if the call failed.</summary>
    public async Task<T?> RecordAsync<T>(AsyncUnaryCall<T> call)
        where T : class => await RecordAsync(call.ResponseAsync) ? await call : null;

    public async Task<bool> RecordAsync(Task request)
    {
        var started = Stopwatch.GetTimestamp();
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (request.Exception?.InnerException is RpcException { Status: var status })
        {
            Errors.AddOrUpdate($"{status.StatusCode}: {status.Detail}", 1, (_, count) => count + 1);
            return false;
        }
        await request;
        latencies.Enqueue(Stopwatch.GetElapsedTime(started));
        return true;
    }

    public override string ToString() =>
        $"{Successes} succeeded, p50 {Latency(0.5).TotalMilliseconds:F0} ms,"
        + $" p99 {Latency(0.99).TotalMilliseconds:F0} ms, slowest {Latency(1).TotalMilliseconds:F0} ms"
        + string.Concat(Errors.OrderByDescending(each => each.Value).Select(each => $"\n{each.Value, 9} {each.Key}"));
}
