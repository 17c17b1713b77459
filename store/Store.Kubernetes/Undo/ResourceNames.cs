using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.Kubernetes.Undo;

/// <summary>Finds out what the names of resource types mean, from the API server and from deleted CRDs.</summary>
sealed class ResourceNames(ApiServer server, ObjectHistory history, string prefix, CancellationToken cancellation)
{
    /// <param name="since">The point in time after which CRDs were deleted, or <c>null</c> for all history.</param>
    /// <exception cref="ConfigurationException">A type is unknown.</exception>
    public async Task<List<ResourceSelector>> ResolveAsync(IEnumerable<string> texts, PointInTime? since)
    {
        var names = texts.SelectMany(ResourceSelector.Split).ToList();
        if (names is [])
            return [];
        var known = await ServedAsync();
        if (names.Exists(name => ResourceSelector.Resolve(name, known) is null))
            known.AddRange(await DeletedAsync(since));
        return names.ConvertAll(name =>
            ResourceSelector.Resolve(name, known)
            ?? throw new ConfigurationException(
                "neither the API server nor a deleted CRD has the resource type"
                    + $" '{ControlCharacters.Escape(name.Split('/')[0])}';"
                    + " list the types with 'kubectl api-resources'"
            )
        );
    }

    /// <summary>Ignores a group that fails, because an unavailable aggregated API must not prevent a restore.</summary>
    async Task<List<NamedType>> ServedAsync()
    {
        var groups = await server.GetAsync("/apis", cancellation);
        if (!groups.IsSuccess)
            throw new ConfigurationException($"API discovery failed: {groups.Message}");
        var versions = groups
            .Body.Items("groups")
            .SelectMany(group => group.Items("versions"))
            .Select(version => version.Text("groupVersion"))
            .Where(ApiType.IsApiVersion)
            .Prepend("v1");
        var lists = await Task.WhenAll(versions.Select(version => TypesAsync(version!)));
        return [.. lists.SelectMany(types => types)];
    }

    async Task<IEnumerable<NamedType>> TypesAsync(string apiVersion) =>
        from entry in (await server.GetAsync(ApiType.PathOf(apiVersion), cancellation)).Body.Items("resources")
        where ApiType.IsPathSegment(entry.Text("name"))
        select NamedType.Of(
            ApiType.GroupOf(apiVersion),
            apiVersion.Split('/')[^1],
            entry.Text("namespaced") == "true",
            entry
        );

    async Task<IEnumerable<NamedType>> DeletedAsync(PointInTime? since) =>
        from change in await history.DeletionsAsync($"{prefix}{ServedVersions.Crds}/", since).ToListAsync(cancellation)
        where change.Before is not null
        from type in TypesOf(KubernetesObject.Read(change.Before.Value).Field("spec"))
        select type;

    static IEnumerable<NamedType> TypesOf(JsonNode? spec) =>
        from version in spec.Items("versions")
        select NamedType.Of(
            spec.Text("group") ?? "",
            version.Text("name") ?? "",
            spec.Text("scope") == "Namespaced",
            spec.Field("names")
        );
}
