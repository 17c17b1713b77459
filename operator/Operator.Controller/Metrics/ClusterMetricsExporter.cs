using System.Diagnostics.Metrics;
using System.Text;

namespace Operator.Controller.Metrics;

/// <summary>Renders the gauges of <see cref="ClusterMetrics"/> in Prometheus' text format.</summary>
/// <remarks>OpenTelemetry's exporter keeps the series of deleted StoreClusters. They would use up its cardinality
/// limit, and new clusters would be invisible to alerts.</remarks>
sealed class ClusterMetricsExporter : IDisposable
{
    /// <summary>For one metric. The chart's memory limit fits 600 StoreClusters, with up to 30 series each.</summary>
    const int MaxSeries = 25_000;

    const int ChunkLength = 16 << 10;

    /// <summary>Clients may scrape without limit, and rendering hundreds of StoreClusters takes time.</summary>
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

    /// <summary>UTF-8 in chunks of whole lines. Slow readers share the page, which can have megabytes.</summary>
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

    /// <summary>Values are untrusted: a member reports its own version, for example.</summary>
    static string Label(KeyValuePair<string, object?> tag)
    {
        var escaped = new StringBuilder($"{tag.Value}").Replace("\\", @"\\").Replace("\"", "\\\"").Replace("\n", @"\n");
        return $"{tag.Key}=\"{escaped}\"";
    }
}
