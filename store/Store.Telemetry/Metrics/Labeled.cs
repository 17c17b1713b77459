using System.Collections.Concurrent;

namespace Store.Telemetry.Metrics;

/// <summary>Maintains one counter or histogram per label set, each created on first use.</summary>
public sealed class Labeled<T>(Func<T> create) : IMetric
    where T : IMetric
{
    /// <summary>
    /// The maximum number of series. The limit protects memory, because any client of an unauthenticated peer port can
    /// send arbitrary member IDs.
    /// </summary>
    public const int MaxSeries = 4096;

    readonly ConcurrentDictionary<string, T> series = new(StringComparer.Ordinal);

    /// <summary>The series that is used for all label sets beyond the limit. It is not exported.</summary>
    readonly T overflow = create();

    public T WithLabels(params IEnumerable<(string Name, string Value)> labels)
    {
        var key = Labels.Format(labels);
        return series.TryGetValue(key, out var metric) ? metric
            : series.Count < MaxSeries ? series.GetOrAdd(key, create())
            : overflow;
    }

    IEnumerable<Sample> IMetric.Samples(string labels) => series.SelectMany(each => each.Value.Samples(each.Key));
}
