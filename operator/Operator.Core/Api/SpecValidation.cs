using System.Text.RegularExpressions;

namespace Operator.Core;

/// <summary>The schema's rules once more, for API servers that ignore CEL and for objects stored before a rule
/// existed.</summary>
public static partial class SpecValidation
{
    /// <summary>Null when the object is fine; else which fields are wrong, why, and what to do.</summary>
    public static string? Check(StoreCluster cluster)
    {
        var spec = cluster.Spec;
        return cluster.Flaw
            ?? Name(cluster.Metadata.Name)
            ?? FieldLimits.Check(spec, "spec")
            // What follows relies on fields that keep within their limits.
            ?? Together([
                RequestsWithinLimits("spec.resources", spec.Resources),
                ServerValidation.Check(spec),
                TlsValidation.Check(cluster),
                BackupValidation.Check(spec),
                BootstrapValidation.Check(cluster),
                UpdateWindows.Check(spec.Update),
                ServicesValidation.Check(spec.Services),
                .. IdleFields.Check(cluster),
            ]);
    }

    /// <summary>All that is wrong at once: people correct a file once and not five times.</summary>
    internal static string? Together(params IEnumerable<string?> mistakes)
    {
        var found = mistakes.OfType<string>().ToList();
        return found.Count < 2
            ? found.FirstOrDefault()
            : $"{found.Count} mistakes:"
                + $" {string.Join("; ", found.Select((mistake, index) => $"({index + 1}) {mistake}"))}";
    }

    static string? Name(string name)
    {
        if (name.Length > 40)
            return "metadata.name must be at most 40 characters: the names of pods and volumes are made from it";
        if (name.Contains('.', StringComparison.Ordinal))
            return "metadata.name must not contain a dot: it is a part of DNS names of one label";
        if (char.IsAsciiDigit(name[0]))
            return "metadata.name must begin with a letter: Services are named after it";
        if (name.EndsWith("-peers", StringComparison.Ordinal))
            return "metadata.name must not end in -peers: another cluster's headless Service could have that name";
        return OfMemberService().IsMatch(name)
            ? "metadata.name must not end in a number and -client: the Service of another cluster's member could"
                + " have that name"
            : null;
    }

    [GeneratedRegex("-[0-9]+-client$", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex OfMemberService();

    internal static string? RequestsWithinLimits(string path, ResourcesSpec? resources)
    {
        if (resources?.Requests is null || resources.Limits is null)
            return null;
        foreach (var (key, request) in resources.Requests)
        {
            if (
                resources.Limits.TryGetValue(key, out var limit)
                && request.ToResourceQuantity().ToDecimal() > limit.ToResourceQuantity().ToDecimal()
            )
                return $"{path}.requests.{key} ({request}) is more than its limit ({limit})";
        }

        return null;
    }
}
