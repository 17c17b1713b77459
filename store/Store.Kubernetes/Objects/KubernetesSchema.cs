using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Globalization;
using Store.State.History;

namespace Store.Kubernetes.Objects;

/// <summary>The structure of a field in a Kubernetes message.</summary>
enum FieldShape
{
    One,
    List,

    /// <summary>A map with string keys.</summary>
    Map,

    /// <summary>An embedded message whose fields appear directly in the parent's JSON.</summary>
    Inline,
}

/// <summary>Describes a field of a Kubernetes message.</summary>
/// <param name="Type">A single letter for a scalar type, or the name of a message. See definitions.txt.</param>
/// <param name="EmitWhenEmpty">
/// Whether the field appears in JSON when it is empty. Go writes every field in protobuf, but omits empty fields from
/// JSON unless omitting them would change the meaning.
/// </param>
sealed record KubernetesField(string Name, int Number, FieldShape Shape, string Type, bool EmitWhenEmpty);

/// <summary>
/// Provides the field names and types of Kubernetes objects from the embedded definitions.txt. No message is recursive,
/// which bounds the decoding depth of any value.
/// </summary>
static class KubernetesSchema
{
    /// <summary>
    /// The name of the fallback message type for kinds that are not in the schema. This type contains only the
    /// metadata, which is the first field of every object.
    /// </summary>
    public const string UnknownKind = "unknown";

    static readonly Lazy<FrozenDictionary<string, string>> Lines = new(Read);
    static readonly ConcurrentDictionary<string, KubernetesField[]> Parsed = new(StringComparer.Ordinal);

    static readonly Lazy<FrozenDictionary<string, string?>> Kinds = new(() =>
    {
        var kinds = Messages.Select(name => name.Split('.')[^1]).Distinct().ToList();
        return KubernetesResource.BuiltIn.ToFrozenDictionary(
            each => each.Key,
            each => kinds.Find(each.Value.MayHaveKind)
        );
    });

    public static IEnumerable<string> Messages => Lines.Value.Keys;

    /// <summary>
    /// Returns the name of the protobuf message for a Kubernetes kind. Returns <c>null</c> if the kind is not built in
    /// or is newer than the schema.
    /// </summary>
    public static string? MessageOf(string apiVersion, string kind)
    {
        var parts = apiVersion.Split('/');
        var group = parts.Length == 1 ? "core" : parts[0].Split('.')[0];
        var name = $"{group}.{parts[^1]}.{kind}";
        return Lines.Value.ContainsKey(name) ? name : null;
    }

    /// <summary>Returns the kind of a built-in type, or <c>null</c>.</summary>
    public static string? KindOf(KubernetesResource resource) => Kinds.Value.GetValueOrDefault(resource.Directory);

    /// <summary>Returns the fields of a message, or an empty list if the message is unknown.</summary>
    public static IReadOnlyList<KubernetesField> FieldsOf(string message) =>
        !Lines.Value.TryGetValue(message, out var fields) ? []
        : Parsed.TryGetValue(message, out var known) ? known
        : Parsed.GetOrAdd(message, [.. fields.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse)]);

    static KubernetesField Parse(string text)
    {
        var parts = text.Split(':');
        var shape = parts[2][0] switch
        {
            '*' => FieldShape.List,
            '%' => FieldShape.Map,
            '^' => FieldShape.Inline,
            _ => FieldShape.One,
        };
        var type = shape == FieldShape.One ? parts[2] : parts[2][1..];
        var isScalar = type.Length == 1;
        return new(
            parts[0],
            int.Parse(parts[1], CultureInfo.InvariantCulture),
            shape,
            isScalar ? type.ToLowerInvariant() : type,
            EmitWhenEmpty: !isScalar || char.IsAsciiLetterUpper(type[0])
        );
    }

    static FrozenDictionary<string, string> Read()
    {
        using var stream = typeof(KubernetesSchema).Assembly.GetManifestResourceStream("definitions.txt")!;
        using var reader = new StreamReader(stream);
        var lines = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [UnknownKind] = "metadata:1:meta.v1.ObjectMeta",
        };
        while (reader.ReadLine() is { } line)
            if (!line.StartsWith('#') && line.Split(' ', 2) is [var name, var fields])
                lines.Add(name, fields);
        return lines.ToFrozenDictionary(StringComparer.Ordinal);
    }
}
