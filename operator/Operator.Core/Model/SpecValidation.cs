using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The checks that the CRD's schema and CEL rules cannot express. The operator relies on the API server for
/// all others.</summary>
public static class SpecValidation
{
    /// <summary>Null if the spec is valid; otherwise the invalid fields and how to correct them.</summary>
    public static string? Check(ClusterView view) => Check(view.Features, view.Cluster) ?? view.Platform.Check(view);

    /// <summary>Without the operator's <see cref="PlatformPolicy"/>.</summary>
    public static string? Check(IEnumerable<Feature> features, StoreCluster cluster) =>
        cluster.Flaw ?? Together(features.SelectMany(feature => feature.Validate(cluster)));

    /// <summary>All that is wrong at once: people correct a file once and not five times.</summary>
    internal static string? Together(params IEnumerable<string?> mistakes)
    {
        var found = mistakes.OfType<string>().ToList();
        return found.Count < 2
            ? found.FirstOrDefault()
            : $"{found.Count} mistakes:"
                + $" {string.Join("; ", found.Select((mistake, index) => $"({index + 1}) {mistake}"))}";
    }
}
