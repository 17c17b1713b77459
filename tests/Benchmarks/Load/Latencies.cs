using System.Diagnostics;
using Grpc.Core;

namespace Benchmarks;

/// <summary>
/// Records request latencies by request type. Failed requests are included in the latencies and are also reported
/// separately.
/// </summary>
sealed class Latencies
{
    readonly Lock gate = new();
    readonly SortedDictionary<string, Histogram> kinds = new(StringComparer.Ordinal);
    readonly Dictionary<string, int> failures = [];

    public IReadOnlyDictionary<string, Histogram> Kinds => kinds;

    public int Failures => failures.Values.Sum();

    /// <summary>Records the latency of a call. Returns its response, or <c>null</c> if the call failed.</summary>
    public async Task<T?> MeasureAsync<T>(string kind, AsyncUnaryCall<T> call)
        where T : class
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            return await call;
        }
        catch (RpcException e)
        {
            lock (gate)
                failures[e.Status.Detail] = failures.GetValueOrDefault(e.Status.Detail) + 1;
            return null;
        }
        finally
        {
            Record(kind, started);
        }
    }

    /// <summary>
    /// Records the time that has elapsed since <paramref name="started"/>, which is a <see cref="Stopwatch"/>
    /// timestamp.
    /// </summary>
    public void Record(string kind, long started)
    {
        var nanoseconds = Histogram.NanosecondsSince(started);
        lock (gate)
        {
            if (!kinds.TryGetValue(kind, out var latency))
                kinds[kind] = latency = new();
            latency.Record(nanoseconds);
        }
    }

    public override string ToString() =>
        string.Join(
            ", ",
            [
                .. kinds.Select(kind => $"{kind.Key}: {kind.Value.Count:N0}"),
                .. failures.Select(failure => $"FAILED with \"{failure.Key}\": {failure.Value:N0}"),
            ]
        );
}
