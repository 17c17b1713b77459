using System.Text.Json.Nodes;

namespace Operator.Controller.Crds;

/// <summary>What holds for every list, map and text of a spec that has no narrower limit of its own. A field that is
/// added tomorrow is bounded without anybody thinking of it.</summary>
static class DefaultLimits
{
    public const int MaxItems = 64,
        MaxEntries = 64,
        MaxLength = 4096;

    /// <summary>Adds them to a spec's schema, in place.</summary>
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
                // The only nested spec is that of podTemplate, where Kubernetes' own limits apply.
                foreach (var (name, property) in schema["properties"] as JsonObject ?? [])
                    if (name != "spec")
                        Add(property!.AsObject());
                break;
        }
    }
}
