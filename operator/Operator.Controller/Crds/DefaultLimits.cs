using System.Text.Json.Nodes;

namespace Operator.Controller.Crds;

/// <summary>
/// Applies a default size limit to every list, map and string in a spec that has no explicit limit. This ensures that
/// new fields are always bounded.
/// </summary>
static class DefaultLimits
{
    public const int MaxItems = 64,
        MaxEntries = 64,
        MaxLength = 4096;

    /// <summary>Adds the limits to the schema of a spec, in place.</summary>
    public static void Add(JsonObject schema)
    {
        switch ((string?)schema["type"])
        {
            case "array":
                schema.TryAdd("maxItems", MaxItems);
                Add(schema["items"]!.AsObject());
                break;
            case "string" when schema["enum"] is null:
                schema.TryAdd("maxLength", MaxLength);
                break;
            case "object" when schema["additionalProperties"] is JsonObject entries:
                schema.TryAdd("maxProperties", MaxEntries);
                Add(entries);
                break;
            case "object":
                // Skip podTemplate.spec, because Kubernetes applies its own limits to pods. No other nested field is
                // named spec.
                foreach (var (name, property) in schema["properties"] as JsonObject ?? [])
                    if (name != "spec")
                        Add(property!.AsObject());
                break;
        }
    }
}
