using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Runs the checks that the CRD's schema and CEL rules cannot express. The operator relies on the API server for all
/// other checks.
/// </summary>
public static class SpecValidation
{
    /// <summary>
    /// Returns a message that lists the invalid fields and how to correct them, or <c>null</c> if the spec is valid.
    /// </summary>
    public static string? Check(ClusterView view) => Check(view.Features, view.Cluster) ?? view.Platform.Check(view);

    /// <summary>Validates the spec without applying the operator's <see cref="PlatformPolicy"/>.</summary>
    public static string? Check(IEnumerable<Feature> features, StoreCluster cluster) =>
        cluster.SpecDecodeError ?? Combine(features.SelectMany(feature => feature.Validate(cluster)));

    /// <summary>Combines all errors into one message, so that the user can fix them in a single edit.</summary>
    internal static string? Combine(params IEnumerable<string?> errors)
    {
        var found = errors.OfType<string>().ToList();
        return found.Count < 2
            ? found.FirstOrDefault()
            : $"{found.Count} errors: {string.Join("; ", found.Select((error, index) => $"({index + 1}) {error}"))}";
    }
}
