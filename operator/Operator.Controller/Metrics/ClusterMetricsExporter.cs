using System.Diagnostics.Metrics;
using System.Text;

namespace Operator.Controller.Metrics;

/// <summary>Renders the gauges of <see cref="ClusterMetrics"/> in the Prometheus text format.</summary>
/// <remarks>
/// OpenTelemetry's exporter is not used, because it keeps the series of deleted StoreClusters. Those series would
/// exhaust its cardinality limit, and new clusters would then have no metrics or alerts.
/// </remarks>
sealed class ClusterMetricsExporter : IDisposable
{
    /// <summary>
    /// The maximum number of series per metric. The Helm chart's memory limit is enough for 600 StoreClusters, and each
    /// has up to 30 series.
    /// </summary>
    const int MaxSeries = 25_000;

    const int ChunkLength = 16 << 10;

    /// <summary>
    /// How long the rendered output is reused. Scrapes are not rate limited, and rendering hundreds of StoreClusters is
    /// expensive.
    /// </summary>
    static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly MeterListener listener = new();
    readonly StringBuilder text = new();
    readonly TimeProvider time;
    List<byte[]> chunks = [];
    long? renderedAt;
    (Instrument? Metric, int Series) current;

    public ClusterMetricsExporter(Meter meter, TimeProvider time)
    {
        this.time = time;
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(Append);
        listener.Start();
    }

    /// <summary>
    /// Returns the metrics as UTF-8 chunks of whole lines. Concurrent scrapes share the chunks, which can total several
    /// megabytes.
    /// </summary>
    public IReadOnlyList<byte[]> Write()
    {
        lock (gate)
        {
            if (renderedAt is { } at && time.GetElapsedTime(at) < CacheDuration)
                return chunks;
            (chunks, current) = ([], default);
            listener.RecordObservableInstruments();
            EndChunk();
            renderedAt = time.GetTimestamp();
            return chunks;
        }
    }

    public void Dispose() => listener.Dispose();

    void Append(Instrument metric, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
    {
        current = (metric, current.Metric == metric ? current.Series + 1 : 1);
        if (current.Series == 1)
            text.Append($"# HELP {metric.Name} {metric.Description}\n# TYPE {metric.Name} gauge\n");
        if (current.Series > MaxSeries)
            return;
        var labels = tags.ToArray().OrderBy(tag => tag.Key, StringComparer.Ordinal).Select(Label);
        text.Append($"{metric.Name}{{{string.Join(',', labels)}}} {value}\n");
        if (text.Length >= ChunkLength)
            EndChunk();
    }

    void EndChunk()
    {
        chunks.Add(Encoding.UTF8.GetBytes(text.ToString()));
        text.Clear();
    }

    /// <summary>
    /// Formats and escapes a label. Values are untrusted; for example, each member reports its own version.
    /// </summary>
    static string Label(KeyValuePair<string, object?> tag)
    {
        var escaped = new StringBuilder($"{tag.Value}").Replace("\\", @"\\").Replace("\"", "\\\"").Replace("\n", @"\n");
        return $"{tag.Key}=\"{escaped}\"";
    }
}
