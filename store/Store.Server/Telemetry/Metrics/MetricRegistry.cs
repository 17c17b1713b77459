using System.Buffers;
using System.Globalization;
using System.Text;

namespace Store.Server;

/// <summary>One number of a metric.</summary>
/// <param name="Labels">As <see cref="Labels.Of"/> writes them; empty for none.</param>
/// <param name="Suffix">After the metric's name: histograms have _bucket, _sum and _count.</param>
readonly record struct Sample(string Labels, double Value, string Suffix = "");

/// <param name="Type">counter, gauge or histogram.</param>
/// <param name="Read">Called when somebody looks.</param>
sealed record Metric(string Name, string Type, string Help, Func<IEnumerable<Sample>> Read);

/// <summary>Labels in the order in which etcd has them, so that a script that greps for a series finds it.</summary>
static class Labels
{
    public static string Of(params IEnumerable<(string Name, string Value)> labels) =>
        string.Join(
            ',',
            labels
                .OrderBy(label => label.Name, StringComparer.Ordinal)
                .Select(label => $"{label.Name}=\"{Escape(label.Value)}\"")
        );

    static string Escape(string value) =>
        value.AsSpan().ContainsAny('\\', '"', '\n')
            ? value
                .Replace("\\", "\\\\", StringComparison.Ordinal)
                .Replace("\"", "\\\"", StringComparison.Ordinal)
                .Replace("\n", "\\n", StringComparison.Ordinal)
            : value;
}

/// <summary>
/// Every metric of this process, and the text in which Prometheus reads them. OpenTelemetry's exporter, used before,
/// wrote "name{} 2", on which scripts fail, knew a series only
/// after its first value, and took a hundred nanoseconds for each value of a histogram.
/// </summary>
sealed class MetricRegistry
{
    readonly SortedDictionary<string, Metric> metrics = new(StringComparer.Ordinal);

    /// <summary>One of the same name before is replaced.</summary>
    public void Add(string name, string type, string help, Func<IEnumerable<Sample>> read)
    {
        lock (metrics)
            metrics[name] = new(name, type, help, read);
    }

    public void AddGauge(string name, string help, Func<double> read) =>
        Add(name, "gauge", help, () => [new("", read())]);

    public void AddCounter(string name, string help, Func<double> read) =>
        Add(name, "counter", help, () => [new("", read())]);

    /// <summary>The text format, version 0.0.4.</summary>
    public void Write(IBufferWriter<byte> output)
    {
        Metric[] all;
        lock (metrics)
            all = [.. metrics.Values];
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
}
