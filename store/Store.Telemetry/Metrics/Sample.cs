namespace Store.Telemetry.Metrics;

public interface IMetric
{
    /// <summary>Returns the current values with the given labels.</summary>
    IEnumerable<Sample> Samples(string labels);
}

/// <summary>One sample line in the metrics output.</summary>
/// <param name="Labels">
/// The labels as formatted by <see cref="Labels.Format"/>, or an empty string if the sample has no labels.
/// </param>
/// <param name="Suffix">The suffix of the metric name. Histograms use _bucket, _sum and _count.</param>
public readonly record struct Sample(string Labels, double Value, string Suffix = "");

/// <summary>Formats labels in the same order as etcd, so that scripts that grep for a series keep working.</summary>
public static class Labels
{
    public static string Format(params IEnumerable<(string Name, string Value)> labels) =>
        string.Join(
            ',',
            labels
                .OrderBy(label => label.Name, StringComparer.Ordinal)
                .Select(label => $"{label.Name}=\"{Escape(label.Value)}\"")
        );

    static string Escape(string value) =>
        value
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
