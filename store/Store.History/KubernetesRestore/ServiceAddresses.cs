using System.Text.Json;
using System.Text.Json.Nodes;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Removes the addresses and ports that Kubernetes allocated to a Service, because they may have been reassigned.
/// Values that a client set explicitly, such as the cluster DNS address, are kept.
/// </summary>
static class ServiceAddresses
{
    const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>Removes the allocated values. The object must still have its managedFields.</summary>
    /// <returns>A description of each removed value, such as "clusterIP 10.96.0.7".</returns>
    public static IReadOnlyList<string> RemoveAllocated(JsonObject service)
    {
        if (service["spec"] is not JsonObject spec)
            return [];
        var explicitFields = FieldsSetByClients(service);
        var removed = new List<string>();
        var address = spec["clusterIP"]?.ToString();
        var isExplicit =
            address == "None" || explicitFields.Contains("clusterIP") || explicitFields.Contains("clusterIPs");
        if (!isExplicit)
            Remove(spec, "clusterIP", "", removed);
        // Kubernetes derives clusterIPs from clusterIP.
        if (!isExplicit || !explicitFields.Contains("clusterIPs"))
            spec.Remove("clusterIPs");
        if (!explicitFields.Contains("healthCheckNodePort"))
            Remove(spec, "healthCheckNodePort", "", removed);
        foreach (var port in (spec["ports"] as JsonArray ?? []).OfType<JsonObject>())
            if (!explicitFields.Contains(NodePortOf(port)))
                Remove(port, "nodePort", $" of port {port["port"]}", removed);
        return removed;
    }

    static void Remove(JsonObject from, string field, string suffix, List<string> removed)
    {
        if (from.Remove(field, out var value) && value is not null)
            removed.Add($"{field} {value}{suffix}");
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
