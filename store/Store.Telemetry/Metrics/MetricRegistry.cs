using System.Buffers;
using System.Globalization;
using System.Text;

namespace Store.Telemetry.Metrics;

/// <summary>
/// Stores the metrics of this process and writes them in the Prometheus text format. The registry is static because a
/// process runs only one member. Each feature declares its metrics as static fields, and the host initializes those
/// classes at startup.
/// </summary>
public static class MetricRegistry
{
    static readonly SortedDictionary<string, Family> Families = new(StringComparer.Ordinal);
    static long scrapes;

    /// <summary>Registers a metric, replacing any existing metric with the same name.</summary>
    /// <param name="type">The metric type, which is "counter", "gauge" or "histogram".</param>
    /// <param name="read">Returns the samples. It is called on each scrape.</param>
    public static void Add(string name, string type, string help, Func<IEnumerable<Sample>> read)
    {
        lock (Families)
            Families[name] = new(name, type, help, read);
    }

    public static void Counter(string name, string help, Func<double> read) =>
        Add(name, "counter", help, () => [new("", read())]);

    public static void Gauge(string name, string help, Func<double> read) =>
        Add(name, "gauge", help, () => [new("", read())]);

    public static Counter Counter(string name, string help) => Add(new Counter(), name, "counter", help);

    public static Counter Gauge(string name, string help) => Add(new Counter(), name, "gauge", help);

    public static Histogram Histogram(string name, string help, double[] bounds) =>
        Add(new Histogram(bounds), name, "histogram", help);

    public static Labeled<Counter> LabeledCounter(string name, string help) =>
        Add(new Labeled<Counter>(() => new()), name, "counter", help);

    public static Labeled<Counter> LabeledGauge(string name, string help) =>
        Add(new Labeled<Counter>(() => new()), name, "gauge", help);

    public static Labeled<Histogram> LabeledHistogram(string name, string help, double[] bounds) =>
        Add(new Labeled<Histogram>(() => new(bounds)), name, "histogram", help);

    static T Add<T>(T metric, string name, string type, string help)
        where T : IMetric
    {
        Add(name, type, help, () => metric.Samples(""));
        return metric;
    }

    /// <summary>
    /// Wraps a computation that several metrics share, so that it runs once per scrape and never concurrently.
    /// </summary>
    public static Func<T> OncePerScrape<T>(Func<T> compute)
    {
        var gate = new Lock();
        var computedAt = -1L;
        var value = default(T);
        return () =>
        {
            lock (gate)
            {
                if (Volatile.Read(ref scrapes) is var scrape && scrape != computedAt)
                {
                    value = compute();
                    computedAt = scrape;
                }
                return value!;
            }
        };
    }

    /// <summary>Writes all metrics in the Prometheus text exposition format, version 0.0.4.</summary>
    public static void Write(IBufferWriter<byte> output)
    {
        Interlocked.Increment(ref scrapes);
        Family[] all;
        lock (Families)
            all = [.. Families.Values];
        var text = new StringBuilder();
        foreach (var metric in all)
        {
            text.Append("# HELP ").Append(metric.Name).Append(' ').Append(metric.Help).Append('\n');
            text.Append("# TYPE ").Append(metric.Name).Append(' ').Append(metric.Type).Append('\n');
            foreach (var sample in metric.Read())
            {
                text.Append(metric.Name).Append(sample.Suffix);
                if (sample.Labels.Length > 0)
                    text.Append('{').Append(sample.Labels).Append('}');
                text.Append(' ').Append(Number(sample.Value)).Append('\n');
            }
            foreach (var chunk in text.GetChunks())
                Encoding.UTF8.GetBytes(chunk.Span, output);
            text.Clear();
        }
    }

    internal static string Number(double value) =>
        double.IsPositiveInfinity(value) ? "+Inf" : value.ToString("R", CultureInfo.InvariantCulture);

    sealed record Family(string Name, string Type, string Help, Func<IEnumerable<Sample>> Read);
}
