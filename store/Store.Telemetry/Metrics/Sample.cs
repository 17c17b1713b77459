namespace Store.Telemetry.Metrics;

public interface IMetric
{
    /// <summary>Returns the current values, under the given labels.</summary>
    IEnumerable<Sample> Samples(string labels);
}

/// <summary>One line of the metrics page.</summary>
/// <param name="Labels">As <see cref="Labels.Of"/> writes them; empty for none.</param>
/// <param name="Suffix">After the metric's name: histograms have _bucket, _sum and _count.</param>
public readonly record struct Sample(string Labels, double Value, string Suffix = "");

/// <summary>Formats labels in etcd's order, so that scripts that grep for a series find it.</summary>
public static class Labels
{
    public static string Of(params IEnumerable<(string Name, string Value)> labels) =>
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
