using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Globalization;

namespace Store.History.Kubernetes;

/// <summary>What a field of a Kubernetes message is.</summary>
enum FieldShape
{
    One,
    List,

    /// <summary>By text.</summary>
    Map,

    /// <summary>Its fields stand in the parent's place.</summary>
    Inline,
}

/// <param name="Type">One letter for a scalar, else the name of a message; see definitions.txt.</param>
/// <param name="IsShownEmpty">Go writes every field of the binary form. Its JSON leaves the empty ones out, unless that
/// would say something else.</param>
sealed record KubernetesField(string Name, int Number, FieldShape Shape, string Type, bool IsShownEmpty);

/// <summary>Names and types of the fields of Kubernetes' objects, from definitions.txt in this program. No message
/// holds itself: that bounds how deep a value can lead who reads it.</summary>
static class KubernetesSchema
{
    /// <summary>Stands for the kinds that the table does not have. Every object begins with its metadata.</summary>
    public const string UnknownKind = "unknown";

    static readonly Lazy<FrozenDictionary<string, string>> Lines = new(Read);
    static readonly ConcurrentDictionary<string, KubernetesField[]> Parsed = new(StringComparer.Ordinal);

    public static IEnumerable<string> Messages => Lines.Value.Keys;

    /// <summary>Null for a kind that is not Kubernetes' own, or a newer one.</summary>
    public static string? MessageOf(string apiVersion, string kind)
    {
        var parts = apiVersion.Split('/');
        var group = parts.Length == 1 ? "core" : parts[0].Split('.')[0];
        var name = $"{group}.{parts[^1]}.{kind}";
        return Lines.Value.ContainsKey(name) ? name : null;
    }

    /// <summary>None for a message that is not known.</summary>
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
            IsShownEmpty: !isScalar || char.IsAsciiLetterUpper(type[0])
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
