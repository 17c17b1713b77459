using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>Random edits of a manifest's spec, derived from the generated schema: set a field, append a list entry, or
/// remove a field or an entry at any depth.</summary>
sealed class ManifestEdits(Random chance)
{
    static readonly IReadOnlyList<SpecField> Lists =
    [
        .. SpecField.Leaves.Where(one => one.Schema.ContainsKey("items")),
    ];

    public (string What, JsonObject Spec) Next(JsonObject spec) =>
        chance.Next(10) switch
        {
            < 4 when spec.Count > 0 => Remove(spec),
            < 6 => Append(spec, AnyOf(Lists)),
            _ => Set(spec, AnyOf(SpecField.Leaves)),
        };

    (string, JsonObject) Set(JsonObject spec, SpecField field)
    {
        var value = Any(FieldValues.Valid(field.Path[^1], field.Schema));
        return ($"set {field.Name} to {value.ToJsonString()}", field.SetAdmissibly(spec, value));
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
            entry[(string)key!] = $"{name}{chance.Next(100)}";
        list.Add(entry);
        return ($"append {entry.ToJsonString()} to {field.Name}", field.SetAdmissibly(spec, list));
    }

    (string, JsonObject) Remove(JsonObject spec)
    {
        var edited = spec.DeepClone().AsObject();
        var node = Any([.. Below(edited)]);
        var what = $"remove {node.GetPath()}";
        if (node.Parent is JsonArray list)
            list.Remove(node);
        else
            node.Parent!.AsObject().Remove(node.GetPropertyName());
        return (what, edited);
    }

    static IEnumerable<JsonNode> Below(JsonNode node) =>
        (node is JsonObject fields ? fields.Select(field => field.Value) : node as JsonArray ?? [])
            .OfType<JsonNode>()
            .SelectMany(child => Below(child).Prepend(child));

    /// <summary>Draws the top-level field first, so that the many fields of podTemplate do not crowd out the
    /// others.</summary>
    SpecField AnyOf(IEnumerable<SpecField> fields) => Any([.. Any([.. fields.GroupBy(field => field.Path[0])])]);

    T Any<T>(IReadOnlyList<T> choices) => choices[chance.Next(choices.Count)];
}
