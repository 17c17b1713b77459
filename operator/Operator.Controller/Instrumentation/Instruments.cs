using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Operator.Controller.Instrumentation;

/// <summary>A counter whose label names are declared once. Callers pass the label values in the same order.</summary>
sealed class CounterVec(string name, string help, params string[] labels)
{
    readonly Counter<long> counter = OperatorMetrics.Source.CreateCounter<long>(name, null, help);

    public void Increment(params string[] values) => counter.Add(1, Tags.Create(labels, values));

    /// <summary>
    /// Exports a series with an initial value of 0. Otherwise, the series would first appear with a value of 1, and
    /// rate() would miss that increment.
    /// </summary>
    public void Initialize(params string[] values) => counter.Add(0, Tags.Create(labels, values));
}

/// <summary>A histogram of durations in seconds.</summary>
sealed class HistogramVec(string name, string help, double[] buckets, params string[] labels)
{
    readonly Histogram<double> histogram = OperatorMetrics.Source.CreateHistogram<double>(
        name,
        null,
        help,
        null,
        new() { HistogramBucketBoundaries = buckets }
    );

    public void Record(TimeSpan time, params string[] values) =>
        histogram.Record(time.TotalSeconds, Tags.Create(labels, values));
}

/// <summary>A gauge whose series are computed by callbacks at each scrape.</summary>
sealed class GaugeVec
{
    readonly ConcurrentDictionary<string, Func<Measurement<double>>> series = new();
    readonly string[] labels;

    public GaugeVec(string name, string help, params string[] labels)
    {
        this.labels = labels;
        OperatorMetrics.Source.CreateObservableGauge(
            name,
            () => series.Values.Select(measure => measure()),
            null,
            help
        );
    }

    public void Observe(Func<double> value, params string[] values) =>
        series[string.Join('\n', values)] = () => new(value(), Tags.Create(labels, values));
}

static class Tags
{
    public static KeyValuePair<string, object?>[] Create(IEnumerable<string> labels, IEnumerable<string> values) =>
        [.. labels.Zip(values, KeyValuePair.Create<string, object?>)];
}
