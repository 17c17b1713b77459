namespace Store.Telemetry.Metrics;

/// <summary>A thread-safe Prometheus histogram. Recording a value takes two atomic additions.</summary>
public sealed class Histogram(double[] bounds) : IMetric
{
    /// <summary>The count per bucket. The extra last bucket counts values above the highest bound.</summary>
    readonly long[] counts = new long[bounds.Length + 1];
    double sum;

    public long Count => counts.Sum();

    /// <summary>
    /// Returns exponential bucket bounds that start at <paramref name="first"/> and double each time.
    /// </summary>
    public static double[] ExponentialBuckets(double first, int count) =>
        [.. Enumerable.Range(0, count).Select(n => Math.ScaleB(first, n))];

    public void Record(double value)
    {
        var bucket = 0;
        while (bucket < bounds.Length && value > bounds[bucket])
            bucket++;
        Interlocked.Increment(ref counts[bucket]);
        var before = Volatile.Read(ref sum);
        while (Interlocked.CompareExchange(ref sum, before + value, before) is var seen && seen != before)
            before = seen;
    }

    public IEnumerable<Sample> Samples(string labels)
    {
        var total = 0L;
        var prefix = labels.Length == 0 ? "" : labels + ",";
        for (var i = 0; i < counts.Length; i++)
        {
            total += Volatile.Read(ref counts[i]);
            var bound = i < bounds.Length ? MetricRegistry.Number(bounds[i]) : "+Inf";
            yield return new($"{prefix}le=\"{bound}\"", total, "_bucket");
        }
        yield return new(labels, Volatile.Read(ref sum), "_sum");
        yield return new(labels, total, "_count");
    }
}
