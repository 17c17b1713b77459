using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>Represents a spec field in the generated schema.</summary>
/// <param name="Path">The path below spec, without the "spec" segment.</param>
sealed record SpecField(IReadOnlyList<string> Path, JsonObject Schema)
{
    public string Name => $"spec.{string.Join('.', Path)}";

    /// <summary>All fields of the schema, with each object before its children.</summary>
    public static IReadOnlyList<SpecField> All { get; } = [.. Descendants(CrdAdmission.Spec, [])];

    /// <summary>The fields that contain a value: a scalar, a list or a map.</summary>
    public static IReadOnlyList<SpecField> Leaves { get; } =
    [.. All.Where(field => field.IsPodSpec || !field.Schema.ContainsKey("properties"))];

    /// <summary>
    /// Whether this field is the Kubernetes PodSpec. The PodSpec is treated as a single value, because its schema does
    /// not define which values are valid.
    /// </summary>
    public bool IsPodSpec => Path is ["podTemplate", "spec"];

    /// <summary>
    /// Returns a copy of the spec with this field set, or removed if <paramref name="value"/> is <c>null</c>. Missing
    /// parent objects are created with their required fields.
    /// </summary>
    public JsonObject Set(JsonObject spec, JsonNode? value)
    {
        var changed = (JsonObject)spec.DeepClone();
        var (at, schema) = (changed, CrdAdmission.Spec);
        foreach (var name in Path.SkipLast(1))
        {
            schema = (JsonObject)schema["properties"]![name]!;
            if (at[name] is not JsonObject existing)
            {
                if (value is null)
                    return changed;
                at[name] = existing = FieldValues.Smallest(schema);
            }

            at = existing;
        }

        if (value is null)
            at.Remove(Path[^1]);
        else
            at[Path[^1]] = value.DeepClone();
        return changed;
    }

    /// <summary>
    /// Sets the field in the same way as <see cref="Set"/>. If this creates spec.backup, the target and encryption
    /// settings that the CEL rules require are added too.
    /// </summary>
    public JsonObject SetWithRequiredFields(JsonObject spec, JsonNode? value)
    {
        if (Path[0] != "backup" || value is null || spec.ContainsKey("backup"))
            return Set(spec, value);
        var prepared = (JsonObject)spec.DeepClone();
        prepared["backup"] = JsonNode.Parse("""{"target":{"s3":{"bucket":"backups"}},"unencrypted":true}""");
        if (Path is [_, "target", not "s3", ..])
            prepared["backup"]!["target"] = new JsonObject();
        return Set(prepared, value);
    }

    static IEnumerable<SpecField> Descendants(JsonObject schema, IReadOnlyList<string> path)
    {
        foreach (var (name, property) in StructuralSchema.Properties(schema))
        {
            IReadOnlyList<string> below = [.. path, name];
            var field = new SpecField(below, property);
            yield return field;
            foreach (var nested in field.IsPodSpec ? [] : Descendants(property, below))
                yield return nested;
        }
    }
}
