using System.Text.Json.Nodes;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>A resource type in one API version, with the names that kubectl accepts for it.</summary>
/// <param name="Names">The plural, the singular and the kind.</param>
sealed record NamedType(
    KubernetesResource Resource,
    string Version,
    string[] Names,
    string[] ShortNames,
    string[] Categories
)
{
    /// <summary>Reads an entry of an APIResourceList, or the spec.names of a CRD.</summary>
    public static NamedType Of(string group, string version, bool isNamespaced, JsonNode? entry)
    {
        var plural = entry.Text("plural") ?? entry.Text("name") ?? "";
        return new(
            KubernetesResource.BuiltIn.Values.FirstOrDefault(each => each.Group == group && each.Plural == plural)
                ?? new(group, plural, $"{group}/{plural}", isNamespaced),
            version,
            [plural, entry.Text("singular") ?? entry.Text("singularName") ?? plural, entry.Text("kind") ?? plural],
            [.. entry.Items("shortNames").Select(name => $"{name}")],
            [.. entry.Items("categories").Select(name => $"{name}")]
        );
    }

    /// <summary>Returns whether GROUP, the start of GROUP, or VERSION.GROUP describes the type.</summary>
    public bool IsIn(string qualifier) =>
        $"{Resource.Group}.".StartsWith(qualifier + ".", StringComparison.OrdinalIgnoreCase)
        || $"{Version}.{Resource.Group}".TrimEnd('.').Equals(qualifier, StringComparison.OrdinalIgnoreCase);
}

/// <summary>The objects that a text of the form TYPE or TYPE/NAME selects.</summary>
/// <param name="Types">One type, or all types of a category such as "all".</param>
sealed record ResourceSelector(IReadOnlyList<KubernetesResource> Types, string? Name)
{
    /// <summary>Splits a list of types, such as "secrets,configmaps". A name can contain commas.</summary>
    public static string[] Split(string text) =>
        text.Contains('/', StringComparison.Ordinal) ? [text] : text.Split(',');

    /// <summary>Resolves a text as kubectl does. Returns <c>null</c> if no type has that name.</summary>
    /// <param name="known">The types in the API server's order of preference.</param>
    public static ResourceSelector? Resolve(string text, IReadOnlyList<NamedType> known)
    {
        var parts = text.Split('/', 2);
        var qualified = parts[0].TrimEnd('.').Split('.', 2);
        var types = known.Where(type => qualified is not [_, var qualifier] || type.IsIn(qualifier)).ToList();
        var found = types.Find(type => Has(type.Names)) ?? types.Find(type => Has(type.ShortNames));
        var selected = found is null ? types.FindAll(type => Has(type.Categories)) : [found];
        return selected is []
            ? null
            : new([.. selected.Select(type => type.Resource).Distinct()], parts.ElementAtOrDefault(1));

        bool Has(string[] names) => names.Contains(qualified[0], StringComparer.OrdinalIgnoreCase);
    }

    /// <param name="namespaceName">
    /// As in kubectl, the namespace does not apply to a named cluster-scoped object.
    /// </param>
    public bool Matches(KubernetesKey key, string? namespaceName) =>
        Types.Any(type => type.Plural == key.Resource.Plural && type.Group == (key.Resource.Group ?? type.Group))
        && (Name is null || Name == key.Name)
        && (key.IsIn(namespaceName) || (Name is not null && key.Namespace is null));

    public override string ToString() => string.Join(',', Types) + (Name is null ? "" : "/" + Name);
}
