using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Implements server-side apply for a single field manager. An apply sets the fields in the patch, and removes the
/// fields that the manager applied previously but now omits. All other fields (defaults, status, and fields of other
/// controllers) are preserved, even if they are nested in a removed field.
/// </summary>
static class ServerSideApply
{
    /// <summary>
    /// The merge keys of lists that are merged item by item. All other lists are replaced as a whole.
    /// </summary>
    static readonly Dictionary<string, string> Keys = new(StringComparer.Ordinal)
    {
        ["containers"] = "name",
        ["initContainers"] = "name",
        ["env"] = "name",
        ["volumes"] = "name",
        ["volumeMounts"] = "mountPath",
        ["ownerReferences"] = "uid",
        ["imagePullSecrets"] = "name",
    };

    public static JsonObject Merge(JsonObject live, JsonObject applied, JsonObject? before)
    {
        var merged = (JsonObject)live.DeepClone();
        MergeInto(merged, applied, before);
        return merged;
    }

    static void MergeInto(JsonObject live, JsonObject applied, JsonObject? before)
    {
        foreach (var (name, previous) in before ?? [])
        {
            if (applied.ContainsKey(name))
                continue;
            if (Remainder(live[name], previous) is { } rest)
                live[name] = rest;
            else
                live.Remove(name);
        }

        foreach (var (name, value) in applied)
        {
            live[name] = (value, live[name]) switch
            {
                (JsonObject wanted, JsonObject existing) => Merge(existing, wanted, before?[name] as JsonObject),
                (JsonArray wanted, JsonArray existing) when Keys.TryGetValue(name, out var key) => MergeList(
                    existing,
                    wanted,
                    before?[name] as JsonArray,
                    key
                ),
                _ => value?.DeepClone(),
            };
        }
    }

    /// <summary>
    /// Returns the part of a field that is preserved when the manager stops applying that field. Nested fields that the
    /// manager never applied, such as defaults, are preserved. Objects that the manager applied as empty objects are
    /// also preserved.
    /// </summary>
    static JsonNode? Remainder(JsonNode? live, JsonNode? previous)
    {
        if (live is not JsonObject existing || previous is not JsonObject applied)
            return null;
        if (applied.Count == 0)
            return existing.DeepClone();
        var rest = existing
            .Select(field =>
                KeyValuePair.Create(
                    field.Key,
                    applied.TryGetPropertyValue(field.Key, out var value)
                        ? Remainder(field.Value, value)
                        : field.Value?.DeepClone()
                )
            )
            .Where(field => field.Value is not null)
            .ToList();
        return rest.Count == 0 ? null : new JsonObject(rest);
    }

    static JsonArray MergeList(JsonArray live, JsonArray applied, JsonArray? before, string key)
    {
        JsonObject? Find(JsonArray? list, JsonNode? item) =>
            list?.OfType<JsonObject>().FirstOrDefault(other => JsonNode.DeepEquals(other[key], item?[key]));
        var kept = live.OfType<JsonObject>()
            .Where(item => Find(applied, item) is null && Find(before, item) is null)
            .Select(item => item.DeepClone());
        var set = applied
            .OfType<JsonObject>()
            .Select(item =>
                Find(live, item) is { } existing ? Merge(existing, item, Find(before, item)) : item.DeepClone()
            );
        return new JsonArray([.. set.Concat(kept)]);
    }
}
