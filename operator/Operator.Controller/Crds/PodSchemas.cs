using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using k8s.Models;
using Operator.Api;

namespace Operator.Controller.Crds;

/// <summary>
/// Generates the schema of a PodSpec from KubernetesClient's models, so that the API server rejects typos. Descriptions
/// are omitted, because the CRD would otherwise exceed the annotation size limit of a client-side kubectl apply.
/// </summary>
static class PodSchemas
{
    /// <summary>
    /// The lists whose items have a unique key. Each list has a size limit that keeps the estimated cost of the CEL
    /// rules within the API server's budget.
    /// </summary>
    static readonly Dictionary<Type, (string Key, int MaxItems)> KeyedLists = new()
    {
        [typeof(V1Container)] = ("name", 32),
        [typeof(V1Volume)] = ("name", 128),
        [typeof(V1EnvVar)] = ("name", 256),
        [typeof(V1VolumeMount)] = ("mountPath", 64),
    };

    const int MaxKeyLength = 512,
        MaxPorts = 64;

    public static JsonObject ForType(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        return type.GetGenericArguments() switch
        {
            [var item] => List(item),
            [_, var value] => new JsonObject { ["type"] = "object", ["additionalProperties"] = ForType(value) },
            _ when type == typeof(string) => new JsonObject { ["type"] = "string" },
            _ when type == typeof(bool) => new JsonObject { ["type"] = "boolean" },
            _ when type == typeof(int) => new JsonObject { ["type"] = "integer", ["format"] = "int32" },
            _ when type == typeof(long) => new JsonObject { ["type"] = "integer", ["format"] = "int64" },
            _ when type == typeof(IntOrString) => new JsonObject { ["x-kubernetes-int-or-string"] = true },
            // The field has no type, because int-or-string would reject a value such as "cpu: 0.5". The pattern applies
            // only to strings.
            _ when type == typeof(ResourceQuantity) => new JsonObject
            {
                ["x-kubernetes-preserve-unknown-fields"] = true,
                ["pattern"] = Quantity.Pattern,
            },
            _ => Model(type),
        };
    }

    static JsonObject List(Type item)
    {
        var items = ForType(item);
        var schema = new JsonObject { ["type"] = "array", ["items"] = items };
        if (item == typeof(V1ContainerPort))
            schema["maxItems"] = MaxPorts;
        if (!KeyedLists.TryGetValue(item, out var list))
            return schema;
        items["required"] = new JsonArray(list.Key);
        items["properties"]![list.Key]!["maxLength"] = MaxKeyLength;
        schema["maxItems"] = list.MaxItems;
        schema["x-kubernetes-list-type"] = "map";
        schema["x-kubernetes-list-map-keys"] = new JsonArray(list.Key);
        return schema;
    }

    static JsonObject Model(Type type)
    {
        var properties = new JsonObject();
        var required = new JsonArray();
        foreach (var property in type.GetProperties().OrderBy(property => property.Name, StringComparer.Ordinal))
        {
            if (property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name is not { } name || !IsUsed(type, name))
                continue;
            properties[name] = ForType(property.PropertyType);
            // The field is required, because an absent value would be deserialized as 0.
            if (property.PropertyType.IsPrimitive)
                required.Add(name);
        }

        var schema = new JsonObject { ["type"] = "object", ["properties"] = properties };
        if (required.Count > 0)
            schema["required"] = required;
        foreach (var (_, rule, message) in PodTemplateRules.All.Where(rule => rule.Model == type))
            SchemaBuilder.Add(schema, new(rule, message));
        return schema;
    }

    /// <summary>
    /// Returns whether a pod template may contain the field. Within a pod spec, only ephemeral volumes have a metadata
    /// object.
    /// </summary>
    static bool IsUsed(Type type, string field) =>
        type == typeof(V1ObjectMeta) ? field is "labels" or "annotations" : field != "ephemeralContainers";
}
