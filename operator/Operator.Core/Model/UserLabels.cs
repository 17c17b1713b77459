namespace Operator.Core.Model;

/// <summary>
/// Merges user-provided labels and annotations in sorted order, so that fingerprints do not depend on their order in
/// the spec.
/// </summary>
static class UserLabels
{
    /// <summary>
    /// Returns the entries in sorted order. Returns <c>null</c> for an empty map, so that the field is omitted from the
    /// Kubernetes object.
    /// </summary>
    public static Dictionary<string, string>? Normalize(IReadOnlyDictionary<string, string>? added) =>
        added is { Count: > 0 } ? Merge([], added) : null;

    /// <summary>
    /// Merges the user's entries into the operator's entries. The operator's entries are listed first and take
    /// precedence.
    /// </summary>
    public static Dictionary<string, string> Merge(
        IEnumerable<KeyValuePair<string, string>>? own,
        IReadOnlyDictionary<string, string>? added
    )
    {
        var all = own?.ToDictionary() ?? [];
        foreach (var key in added?.Keys.Order(StringComparer.Ordinal).ToList() ?? [])
            all.TryAdd(key, added![key]);
        return all;
    }
}
