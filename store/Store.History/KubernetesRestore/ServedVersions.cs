using System.Text.Json.Nodes;
using Store.History.Connections;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Converts restored objects from their storage version to a version that the API server serves. These versions differ
/// for CustomResourceDefinitions, for kinds that recently graduated to a stable version, and for objects that have not
/// been written since an upgrade.
/// </summary>
/// <remarks>
/// The store itself contains the API discovery information. The API server registers an APIService for every group
/// version that it serves, and each CustomResourceDefinition lists its served versions.
/// </remarks>
sealed class ServedVersions(HistoryConnection connection)
{
    const string ApiServices = "/registry/apiregistration.k8s.io/apiservices/";

    readonly Dictionary<string, bool> served = new(StringComparer.Ordinal);

    /// <summary>
    /// Converts the objects in place. Objects that only the API server can convert are removed from the list and
    /// returned.
    /// </summary>
    public async Task<IReadOnlyList<RestoredObject>> ConvertAsync(List<RestoredObject> objects)
    {
        List<RestoredObject> unserved = [];
        foreach (var restored in objects)
            if (!await TryConvertAsync(restored.Resource, restored.Crd))
                unserved.Add(restored);
        objects.RemoveAll(unserved.ToHashSet().Contains);
        return unserved;
    }

    async Task<bool> TryConvertAsync(JsonObject resource, JsonObject? definition)
    {
        if (resource["apiVersion"]!.ToString().Split('/') is not [var group, var version])
            return true;
        if (definition is not null)
            return TryConvertCustom(resource, group, version, definition);
        if (IsStable(version))
            return true;
        // The API server may serve an alpha or beta group version without serving this kind in it. Prefer the stable
        // version if the object was written through that version.
        if (!WasWrittenAsStable(resource) && await IsServedAsync(group, version))
            return true;
        return TryConvertToStable(resource, group);
    }

    static bool TryConvertCustom(JsonObject resource, string group, string version, JsonObject definition)
    {
        var spec = definition["spec"];
        var versions = (spec.Field("versions") as JsonArray ?? [])
            .Where(entry => entry.Field("served")?.ToString() == "true")
            .OrderByDescending(entry => entry.Field("storage")?.ToString() == "true")
            .Select(entry => entry.Field("name")?.ToString())
            .ToList();
        if (versions.Count == 0 || versions.Contains(version))
            return true;
        if (spec.Field("conversion").Field("strategy")?.ToString() == "Webhook")
            return false;
        // The None conversion strategy changes only the apiVersion.
        resource["apiVersion"] = $"{group}/{versions[0]}";
        return true;
    }

    static bool TryConvertToStable(JsonObject resource, string group)
    {
        var (stable, kind) = ($"{group}/v1", resource.Kind());
        var converted = (group, kind) switch
        {
            ("apiextensions.k8s.io", "CustomResourceDefinition") => CrdConversion.TryConvertToV1(resource),
            ("apiregistration.k8s.io", "APIService") => true,
            // This object cannot be converted, because an empty selector matches no pods in v1beta1 but all pods in v1.
            ("policy", "PodDisruptionBudget") when resource["spec"].Field("selector") is JsonObject { Count: 0 } =>
                false,
            _ => KubernetesSchema.MessageOf(stable, kind) is { } message
                && resource.All(field =>
                    field.Key is "apiVersion" or "kind" or "status" || MatchesSchema(field, message)
                ),
        };
        if (converted)
            resource["apiVersion"] = stable;
        return converted;
    }

    /// <summary>
    /// Returns whether the protobuf message type defines a field and all of its nested fields. A kind usually keeps its
    /// schema when it graduates to a stable version.
    /// </summary>
    static bool MatchesSchema(KeyValuePair<string, JsonNode?> field, string message) =>
        field.Key.StartsWith(KubernetesObject.UnknownField, StringComparison.Ordinal)
        || KubernetesSchema
            .FieldsOf(message)
            .Any(known =>
                known.Shape == FieldShape.Inline
                    ? MatchesSchema(field, known.Type)
                    : known.Name == field.Key && MatchesSchema(field.Value, known)
            );

    static bool MatchesSchema(JsonNode? value, KubernetesField known) =>
        value switch
        {
            _ when known.Type is "meta.v1.ObjectMeta" or "runtime.RawExtension" => true,
            JsonArray items => items.All(item => MatchesSchema(item, known)),
            JsonObject map when known.Shape == FieldShape.Map => map.All(entry =>
                MatchesSchema(entry.Value, known with { Shape = FieldShape.One })
            ),
            JsonObject fields => fields.All(field => MatchesSchema(field, known.Type)),
            _ => true,
        };

    static bool IsStable(string version) =>
        !version.Contains("alpha", StringComparison.Ordinal) && !version.Contains("beta", StringComparison.Ordinal);

    static bool WasWrittenAsStable(JsonObject resource) =>
        resource["metadata"].Field("managedFields") is JsonArray managers
        && managers.Any(manager =>
            manager.Field("apiVersion")?.ToString() is { } used && IsStable(used.Split('/')[^1])
        );

    async Task<bool> IsServedAsync(string group, string version)
    {
        var name = $"{version}.{group}";
        if (!served.TryGetValue(name, out var isServed))
            served[name] = isServed = (await ObjectLookup.ReadAsync(connection, ApiServices + name, null)).Exists;
        return isServed;
    }
}
