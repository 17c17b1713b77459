using System.Text;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Operator.Controller;

/// <summary>What is measured of StoreClusters, as Prometheus reads it.</summary>
/// <remarks>OpenTelemetry's own page has room for a number of series, and keeps those of deleted StoreClusters. After
/// some hundred of them it would have no room for a new one, and no alert would see that one. A reader with delta
/// temporality gives the room of a series that has ended to others. Gauges have the same values there.</remarks>
sealed class ClusterMetricsExporter : IDisposable
{
    /// <summary>Anybody may ask without end, and a page of hundreds of StoreClusters takes time.</summary>
    static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly TextExporter exporter = new();
    readonly TimeProvider time;
    readonly MeterProvider provider;
    (List<byte[]> Parts, long At)? last;

    /// <param name="meter">The name of the meter that they are measured by. It has gauges alone.</param>
    public ClusterMetricsExporter(string meter, TimeProvider time)
    {
        this.time = time;
        provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(meter)
            .AddView(OperatorHost.View)
            .AddReader(
                new BaseExportingMetricReader(exporter)
                {
                    TemporalityPreference = MetricReaderTemporalityPreference.Delta,
                }
            )
            .Build();
    }

    /// <summary>In parts of whole lines, as UTF-8. Of hundreds of StoreClusters it is several megabytes. One string
    /// would take twice that, and whoever reads slowly would have a copy of all.</summary>
    public IReadOnlyList<byte[]> Write()
    {
        lock (gate)
        {
            if (last is { } known && time.GetElapsedTime(known.At) < Fresh)
                return known.Parts;
            // Not beside the next one.
            last = null;
            provider.ForceFlush();
            var parts = exporter.Take();
            last = (parts, time.GetTimestamp());
            return parts;
        }
    }

    public void Dispose()
    {
        provider.Dispose();
        exporter.Dispose();
    }

    sealed class TextExporter : BaseExporter<Metric>
    {
        const int PartLength = 16 * 1024;

        readonly StringBuilder text = new();
        List<byte[]> parts = [];

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
                Add(metric);
            return ExportResult.Success;
        }

        public List<byte[]> Take()
        {
            EndPart();
            var page = parts;
            parts = [];
            return page;
        }

        void EndPart()
        {
            parts.Add(Encoding.UTF8.GetBytes(text.ToString()));
            text.Clear();
        }

        void Add(Metric metric)
        {
            text.Append($"# HELP {metric.Name} {metric.Description}\n# TYPE {metric.Name} gauge\n");
            foreach (ref readonly var point in metric.GetMetricPoints())
            {
                // All have a namespace and a cluster, but for the one that stands for those without room.
                if (point.Tags.Count < 2)
                    continue;
                text.Append(metric.Name);
                var separator = '{';
                foreach (var (name, value) in point.Tags)
                {
                    text.Append(separator).Append(name).Append("=\"").Append(Escaped($"{value}")).Append('"');
                    separator = ',';
                }

                text.Append("} ");
                if (metric.MetricType == MetricType.LongGauge)
                    text.Append(point.GetGaugeLastValueLong());
                else
                    text.Append(point.GetGaugeLastValueDouble());
                text.Append('\n');
                if (text.Length >= PartLength)
                    EndPart();
            }
        }

        /// <summary>A version is what a member says, and a member may be anybody's program.</summary>
        static string Escaped(string value) =>
            value
                .Replace("\\", "\\\\", StringComparison.Ordinal)
                .Replace("\"", "\\\"", StringComparison.Ordinal)
                .Replace("\n", "\\n", StringComparison.Ordinal);
    }
}
