using System.Text.Json;
using System.Text.Json.Nodes;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Removes the addresses and ports that Kubernetes allocated to a Service, which may be in use by now. Those that a
/// client set, such as the address of the cluster DNS, remain.
/// </summary>
static class ServiceAddresses
{
    const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>Takes out what was chosen. Needs the object's managedFields.</summary>
    /// <returns>What that was, such as "clusterIP 10.96.0.7".</returns>
    public static IReadOnlyList<string> RemoveAllocated(JsonObject service)
    {
        if (service["spec"] is not JsonObject spec)
            return [];
        var wanted = FieldsSetByClients(service);
        var removed = new List<string>();
        var address = spec["clusterIP"]?.ToString();
        var isWanted = address == "None" || wanted.Contains("clusterIP") || wanted.Contains("clusterIPs");
        if (!isWanted)
            Remove(spec, "clusterIP", "", removed);
        // Kubernetes fills it in from the single one.
        if (!isWanted || !wanted.Contains("clusterIPs"))
            spec.Remove("clusterIPs");
        if (!wanted.Contains("healthCheckNodePort"))
            Remove(spec, "healthCheckNodePort", "", removed);
        foreach (var port in (spec["ports"] as JsonArray ?? []).OfType<JsonObject>())
            if (!wanted.Contains(NodePortOf(port)))
                Remove(port, "nodePort", $" of port {port["port"]}", removed);
        return removed;
    }

    static void Remove(JsonObject from, string field, string what, List<string> removed)
    {
        if (from.Remove(field, out var value) && value is not null)
            removed.Add($"{field} {value}{what}");
    }

    /// <summary>Fields of the spec that a client has sent, and the node ports among them as <see cref="NodePortOf"/>
    /// names them.</summary>
    static HashSet<string> FieldsSetByClients(JsonObject service)
    {
        var wanted = new HashSet<string>(StringComparer.Ordinal);
        var metadata = service["metadata"];
        try
        {
            if (metadata.Field("annotations").Field(LastApplied)?.ToString() is { } text)
                AddApplied(wanted, JsonNode.Parse(text).Field("spec") as JsonObject);
            foreach (var manager in metadata.Field("managedFields") as JsonArray ?? [])
                AddManaged(wanted, manager.Field("fieldsV1").Field("f:spec") as JsonObject);
        }
        // Users may write anything into an annotation.
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException) { }
        return wanted;
    }

    static void AddApplied(HashSet<string> wanted, JsonObject? spec)
    {
        foreach (var (name, value) in spec ?? [])
            if (value?.ToString() is not (null or "" or "0"))
                wanted.Add(name);
        foreach (var port in (spec.Field("ports") as JsonArray ?? []).OfType<JsonObject>())
            if (port["nodePort"]?.ToString() is not (null or "0"))
                wanted.Add(NodePortOf(port));
    }

    /// <summary>Kubernetes notes here which fields a client has set: f:clusterIP, and f:nodePort below
    /// k:{"port":80,"protocol":"TCP"}. Those that it has chosen itself are not among them.</summary>
    static void AddManaged(HashSet<string> wanted, JsonObject? spec)
    {
        const int markLength = 2;
        foreach (var (name, _) in spec ?? [])
            wanted.Add(name[markLength..]);
        foreach (var (name, fields) in spec.Field("f:ports") as JsonObject ?? [])
            if (fields.Field("f:nodePort") is not null && JsonNode.Parse(name[markLength..]) is JsonObject port)
                wanted.Add(NodePortOf(port));
    }

    static string NodePortOf(JsonObject port) => $"nodePort of {port["port"]} {port["protocol"] ?? "TCP"}";
}
