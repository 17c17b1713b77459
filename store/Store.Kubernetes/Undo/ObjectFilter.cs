using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>Matches keys with a request. Only the key decides, not what its value claims.</summary>
/// <param name="prefix">The API server's prefix.</param>
sealed class ObjectFilter(ObjectUndoRequest request, IReadOnlyList<ResourceSelector> selectors, string prefix)
{
    readonly HashSet<string> keys = new(request.Keys, StringComparer.Ordinal);

    public string Prefix => prefix;

    /// <summary>The Namespace that the request is limited to, or <c>null</c>.</summary>
    public KubernetesKey? NamespaceKey =>
        request.Namespace is { } name ? new(prefix, KubernetesResource.BuiltIn["namespaces"], null, name) : null;

    /// <summary>The start of all keys that can match.</summary>
    public string Start =>
        selectors is [{ Types: [var only] }] ? $"{prefix}{only.Directory}/"
        : CommonStart(request) is var start && start.Length > prefix.Length ? start
        : prefix;

    /// <summary>Returns the longest text with which the keys of a request start.</summary>
    public static string CommonStart(ObjectUndoRequest request) =>
        request.Keys.Count == 0
            ? request.KeyPrefix
            : request.Keys.Aggregate((start, key) => start[..start.AsSpan().CommonPrefixLength(key)]);

    public bool Matches(KubernetesKey key) =>
        HasKey($"{key}")
        && (
            selectors is [] ? key.IsIn(request.Namespace) : selectors.Any(each => each.Matches(key, request.Namespace))
        );

    public bool HasKey(string key) =>
        keys.Count > 0 ? keys.Contains(key) : key.StartsWith(request.KeyPrefix, StringComparison.Ordinal);

    /// <summary>Returns one filter per selector.</summary>
    public IEnumerable<ObjectFilter> Alternatives() =>
        selectors.Count > 1 ? selectors.Select(each => new ObjectFilter(request, [each], prefix)) : [this];

    /// <summary>Returns the objects whose deletion a request without a point in time undoes.</summary>
    /// <exception cref="ConfigurationException">The request names no objects.</exception>
    public IReadOnlyList<KubernetesKey> NamedObjects()
    {
        List<KubernetesKey?> named =
            keys.Count > 0 ? [.. keys.Select(key => KubernetesKey.Under(prefix, key))] : [.. selectors.Select(KeyOf)];
        return named is [_, ..] && !named.Contains(null) ? [.. named.OfType<KubernetesKey>()]
            : NamespaceKey is { } key ? [key]
            : throw new ConfigurationException(
                "--at is required unless you select a key, a namespace, or an object as TYPE/NAME. For a namespaced"
                    + " object, add --namespace"
            );
    }

    /// <summary>Describes the selection, as in "deployments.apps/web in namespace shop".</summary>
    public override string ToString() =>
        ControlCharacters.Escape(
            (selectors is [] ? "objects" : string.Join(", ", selectors))
                + (request.Namespace is null ? "" : $" in namespace {request.Namespace}")
                + (CommonStart(request) is var start && start.Length > prefix.Length ? $" at {start}" : "")
        );

    KubernetesKey? KeyOf(ResourceSelector selector) =>
        selector is { Types: [var type], Name: { } name } && (!type.IsNamespaced || request.Namespace is not null)
            ? new(prefix, type, type.IsNamespaced ? request.Namespace : null, name)
            : null;
}
