using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Generates random edits of a manifest's spec from the generated schema. An edit sets a field, appends a list entry,
/// or removes a field or entry at any depth.
/// </summary>
sealed class ManifestEdits(Random random)
{
    static readonly IReadOnlyList<SpecField> Lists =
    [
        .. SpecField.Leaves.Where(one => one.Schema.ContainsKey("items")),
    ];

    public (string Description, JsonObject Spec) Next(JsonObject spec) =>
        random.Next(10) switch
        {
            < 4 when spec.Count > 0 => Remove(spec),
            < 6 => Append(spec, AnyOf(Lists)),
            _ => Set(spec, AnyOf(SpecField.Leaves)),
        };

    (string, JsonObject) Set(JsonObject spec, SpecField field)
    {
        var value = Any(FieldValues.Valid(field.Path[^1], field.Schema));
        return ($"set {field.Name} to {value.ToJsonString()}", field.SetWithRequiredFields(spec, value));
    }

    (string, JsonObject) Append(JsonObject spec, SpecField field)
    {
        if (FieldValues.Valid(field.Path[^1], field.Schema["items"]!.AsObject()) is not { Count: > 0 } entries)
            return Set(spec, field);
        var list = field.Path.Aggregate((JsonNode?)spec, (node, name) => node?[name])?.DeepClone().AsArray() ?? [];
        var entry = Any(entries).DeepClone();
        if (
            field.Schema["x-kubernetes-list-map-keys"] is JsonArray and [{ } key]
            && entry[(string)key!] is JsonValue name
        )
            entry[(string)key!] = $"{name}{random.Next(100)}";
        list.Add(entry);
        return ($"append {entry.ToJsonString()} to {field.Name}", field.SetWithRequiredFields(spec, list));
    }

    (string, JsonObject) Remove(JsonObject spec)
    {
        var edited = spec.DeepClone().AsObject();
        var node = Any([.. Descendants(edited)]);
        var description = $"remove {node.GetPath()}";
        if (node.Parent is JsonArray list)
            list.Remove(node);
        else
            node.Parent!.AsObject().Remove(node.GetPropertyName());
        return (description, edited);
    }

    static IEnumerable<JsonNode> Descendants(JsonNode node) =>
        (node is JsonObject fields ? fields.Select(field => field.Value) : node as JsonArray ?? [])
            .OfType<JsonNode>()
            .SelectMany(child => Descendants(child).Prepend(child));

    /// <summary>
    /// Picks a top-level field first, so that podTemplate is not chosen more often just because it has many nested
    /// fields.
    /// </summary>
    SpecField AnyOf(IEnumerable<SpecField> fields) => Any([.. Any([.. fields.GroupBy(field => field.Path[0])])]);

    T Any<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
