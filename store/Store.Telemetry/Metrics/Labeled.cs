using System.Collections.Concurrent;

namespace Store.Telemetry.Metrics;

/// <summary>One counter or histogram per label set, created on first use.</summary>
public sealed class Labeled<T>(Func<T> create) : IMetric
    where T : IMetric
{
    /// <summary>Bounds the memory: anyone who reaches an unauthenticated peer port can invent member IDs.</summary>
    public const int SeriesMax = 4096;

    readonly ConcurrentDictionary<string, T> series = new(StringComparer.Ordinal);

    /// <summary>Absorbs the values of label sets beyond the limit, and is not exported.</summary>
    readonly T overflow = create();

    public T Of(params IEnumerable<(string Name, string Value)> labels)
    {
        var key = Labels.Of(labels);
        return series.TryGetValue(key, out var metric) ? metric
            : series.Count < SeriesMax ? series.GetOrAdd(key, create())
            : overflow;
    }

    IEnumerable<Sample> IMetric.Samples(string labels) => series.SelectMany(each => each.Value.Samples(each.Key));
}
