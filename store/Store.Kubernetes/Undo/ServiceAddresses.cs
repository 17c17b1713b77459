using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Handles the addresses and ports that Kubernetes allocated to a Service. A restored Service gets them back unless
/// they have been reassigned. Values that a client set explicitly, such as the cluster DNS address, are never dropped.
/// </summary>
static class ServiceAddresses
{
    public const string Directory = "services/specs";

    const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>Removes the allocated values that the API server has rejected, and describes them.</summary>
    public static IReadOnlyList<string> RemoveRejected(EarlierObject restored, JsonObject body, ApiResponse response)
    {
        if (restored.Key.Resource.Directory != Directory || response.IsSuccess)
            return [];
        var rejected = response
            .Body.Items("details", "causes")
            .Select(cause => cause.Text("field"))
            .OfType<string>()
            .ToList();
        // A conflict over the health check port is reported as an internal error without a field.
        return RemoveAllocated(body, restored.Resource, field =>
            rejected.Exists(path => path.StartsWith(field, StringComparison.Ordinal))
            || (field == "spec.healthCheckNodePort" && response.Status == HttpStatusCode.InternalServerError)
        );
    }

    /// <summary>Removes allocated values from a copy of a Service.</summary>
    /// <param name="service">The Service with its managedFields.</param>
    /// <param name="selects">Selects fields by their path, such as spec.ports[0].nodePort.</param>
    /// <returns>A description of each removed value, such as "clusterIP 10.96.0.7".</returns>
    public static IReadOnlyList<string> RemoveAllocated(JsonObject copy, JsonObject service, Predicate<string> selects)
    {
        if (copy["spec"] is not JsonObject spec)
            return [];
        var explicitFields = FieldsSetByClients(service);
        var removed = new List<string>();
        var isExplicit = spec.Text("clusterIP") == "None" || explicitFields.Overlaps(["clusterIP", "clusterIPs"]);
        if (!isExplicit && selects("spec.clusterIP"))
        {
            Remove(spec, "clusterIP", removed);
            spec.Remove("clusterIPs");
        }
        if (!explicitFields.Contains("healthCheckNodePort") && selects("spec.healthCheckNodePort"))
            Remove(spec, "healthCheckNodePort", removed);
        foreach (var (index, port) in spec.Items("ports").OfType<JsonObject>().Index())
            if (!explicitFields.Contains(NodePortOf(port)) && selects($"spec.ports[{index}].nodePort"))
                Remove(port, "nodePort", removed);
        return removed;
    }

    static void Remove(JsonObject from, string field, List<string> removed)
    {
        if (from.Remove(field, out var value) && value is not null)
            removed.Add($"{field} {value}");
    }

    /// <summary>
    /// Returns the spec fields that a client set, including node ports in the format of <see cref="NodePortOf"/>.
    /// </summary>
    static HashSet<string> FieldsSetByClients(JsonObject service)
    {
        var explicitFields = new HashSet<string>(StringComparer.Ordinal);
        var metadata = service["metadata"];
        try
        {
            if (metadata.Field("annotations").Field(LastApplied)?.ToString() is { } text)
                AddApplied(explicitFields, JsonNode.Parse(text).Field("spec") as JsonObject);
            foreach (var manager in metadata.Field("managedFields") as JsonArray ?? [])
                AddManaged(explicitFields, manager.Field("fieldsV1").Field("f:spec") as JsonObject);
        }
        // Clients can write arbitrary text to this annotation, so it may be malformed.
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException) { }
        return explicitFields;
    }

    static void AddApplied(HashSet<string> explicitFields, JsonObject? spec)
    {
        foreach (var (name, value) in spec ?? [])
            if (value?.ToString() is not (null or "" or "0"))
                explicitFields.Add(name);
        foreach (var port in (spec.Field("ports") as JsonArray ?? []).OfType<JsonObject>())
            if (port["nodePort"]?.ToString() is not (null or "0"))
                explicitFields.Add(NodePortOf(port));
    }

    /// <summary>
    /// Adds the fields that managedFields attributes to a client. Examples are f:clusterIP, and f:nodePort in the entry
    /// of a port such as k:{"port":80,"protocol":"TCP"}. Values that Kubernetes allocated do not appear in
    /// managedFields.
    /// </summary>
    static void AddManaged(HashSet<string> explicitFields, JsonObject? spec)
    {
        const int markLength = 2;
        foreach (var (name, _) in spec ?? [])
            explicitFields.Add(name[markLength..]);
        foreach (var (name, fields) in spec.Field("f:ports") as JsonObject ?? [])
            if (fields.Field("f:nodePort") is not null && JsonNode.Parse(name[markLength..]) is JsonObject port)
                explicitFields.Add(NodePortOf(port));
    }

    static string NodePortOf(JsonObject port) => $"nodePort of {port["port"]} {port["protocol"] ?? "TCP"}";
}
