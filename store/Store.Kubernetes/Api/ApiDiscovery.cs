using System.Net;
using System.Text.Json.Nodes;
using Store.Kubernetes.Objects;
using Store.Protocol;

namespace Store.Kubernetes.Api;

/// <summary>A resource type in one API version.</summary>
sealed record ApiType(string ApiVersion, string Plural, string Kind, bool IsNamespaced)
{
    /// <summary>Returns whether the text can be one segment of a URL. The API server applies the same rule.</summary>
    public static bool IsPathSegment(string? text) =>
        text is { Length: > 0 } and not ("." or "..") && text.AsSpan().IndexOfAny('/', '%') < 0;

    public static bool IsApiVersion(string? text) =>
        text?.Split('/') is { Length: <= 2 } parts && parts.All(IsPathSegment);

    /// <summary>Returns the group of an API version, which is empty for the core group.</summary>
    public static string GroupOf(string apiVersion) => apiVersion.Split('/') is [var group, _] ? group : "";

    public static string PathOf(string apiVersion) =>
        Join([GroupOf(apiVersion) == "" ? "api" : "apis", .. apiVersion.Split('/')]);

    public string CollectionPath(string? namespaceName) =>
        PathOf(ApiVersion) + (IsNamespaced ? Join("namespaces", namespaceName, Plural) : Join(Plural));

    public string ObjectPath(string? namespaceName, string name) => CollectionPath(namespaceName) + Join(name);

    /// <summary>Builds a path. The check is the last defense, because callers reject such names earlier.</summary>
    static string Join(params string?[] segments) =>
        segments.All(IsPathSegment)
            ? string.Concat(segments.Select(segment => "/" + Uri.EscapeDataString(segment!)))
            : throw new ConfigurationException("a name cannot be used in a URL");
}

/// <summary>
/// Finds the resource types that an API server serves. Methods throw <see cref="ConfigurationException"/> if discovery
/// fails. Absent versions are not cached, because a restore can create their CRDs.
/// </summary>
sealed class ApiDiscovery(ApiServer server)
{
    readonly Dictionary<string, List<ApiType>> served = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns the matching type in the given version or else in the best other version of its group.
    /// </summary>
    /// <param name="apiVersion">The preferred version, or <c>null</c> for the server's preference.</param>
    public async Task<ApiType?> FindAsync(
        string group,
        string? apiVersion,
        Predicate<ApiType> matches,
        CancellationToken cancellation
    )
    {
        if (ApiType.IsApiVersion(apiVersion) && (await TypesAsync(apiVersion!, cancellation)).Find(matches) is { } type)
            return type;
        if (group == "")
            return (await TypesAsync("v1", cancellation)).Find(matches);
        if (!ApiType.IsPathSegment(group))
            return null;
        foreach (
            var version in (await GetAsync("/apis/" + Uri.EscapeDataString(group), cancellation)).Items("versions")
        )
            if ((await TypesAsync(version.Text("groupVersion")!, cancellation)).Find(matches) is { } other)
                return other;
        return null;
    }

    async Task<List<ApiType>> TypesAsync(string apiVersion, CancellationToken cancellation)
    {
        if (served.TryGetValue(apiVersion, out var known))
            return known;
        if (await GetAsync(ApiType.PathOf(apiVersion), cancellation) is not { } list)
            return [];
        return served[apiVersion] = [
            .. from resource in list.Items("resources")
            where ApiType.IsPathSegment(resource.Text("name"))
            select new ApiType(
                apiVersion,
                resource.Text("name")!,
                resource.Text("kind") ?? "",
                resource.Text("namespaced") == "true"
            ),
        ];
    }

    async Task<JsonNode?> GetAsync(string path, CancellationToken cancellation) =>
        await server.GetAsync(path, cancellation) switch
        {
            { IsSuccess: true } found => found.Body,
            { Status: HttpStatusCode.NotFound } => null,
            var failed => throw new ConfigurationException($"API discovery failed for {path}: {failed.Message}"),
        };
}
