using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Generates field values from the CRD schema, so that random walk tests cover new fields automatically. Fields that
/// the schema does not constrain, such as the pod spec, use examples that are looked up by field name. Each pattern in
/// the schema must match at least one candidate string. A test fails if no values can be generated for a field.
/// </summary>
static class FieldValues
{
    static readonly string[] PodSpecs =
    [
        "{}",
        """{"volumes":[{"name":"scratch","emptyDir":{}}]}""",
        """{"initContainers":[{"name":"before","image":"localhost/before:1"}]}""",
        """{"containers":[{"name":"beside","image":"localhost/beside:1"}]}""",
        """{"containers":[{"name":"store","env":[{"name":"TZ","value":"UTC"}]},{"name":"backup-agent"}]}""",
        """{"nodeSelector":{"team":"payments"},"tolerations":[{"key":"dedicated","operator":"Exists"}]}""",
        """{"securityContext":{"runAsUser":1000},"terminationGracePeriodSeconds":90}""",
    ];

    /// <summary>
    /// Example values for string lists that are validated by the operator instead of by a schema pattern.
    /// </summary>
    static readonly Dictionary<string, string> ListExamples = new(StringComparer.Ordinal)
    {
        ["extraSANs"] = """["store.example","10.0.0.7"]""",
    };

    /// <summary>The candidate strings that are tried against each pattern.</summary>
    static readonly string[] Candidates =
    [
        "standard",
        "v2",
        "1.2.3",
        "5m",
        "1h",
        "4h",
        "1000",
        "localhost/store",
        "registry.example:5000/team/store",
        "sha256:" + new string('7', 64),
        "TEAM_NAME",
        "http://minio.example:9000",
        "https://etcd-0.etcd:2379",
        "2026-11-27T20:34:00Z",
        "cafe",
        "10.0.0.0/8",
        "--max-concurrent-streams=100",
        "0 2 * * *",
        "Europe/Lisbon",
        "example.com/rack",
        "rack",
        "https://files.example/etcd.db",
        "https://files.example/old/etcd.db",
        "wait-00c0ffee00c0ffee",
    ];

    static readonly string[] Quantities = ["1Gi", "500m", "200Mi", "9Gi", "1e3", "16Gi"];

    static readonly string[] InvalidStrings = ["", " ", "-", "no such thing", "\u00fc", "a/b/c/d e", "line\n"];

    /// <summary>Returns values that the schema accepts, including both bounds of each range.</summary>
    public static IReadOnlyList<JsonNode> Valid(string name, JsonObject schema)
    {
        if (schema["enum"] is JsonArray choices)
            return [.. choices.Select(choice => choice!.DeepClone())];
        if (schema["x-kubernetes-int-or-string"] is not null)
            return [JsonValue.Create(2), .. Quantities.Select(text => JsonValue.Create(text))];
        return (string)schema["type"]! switch
        {
            "boolean" => [JsonValue.Create(true), JsonValue.Create(false)],
            "integer" =>
            [
                .. new[]
                {
                    (long?)schema["minimum"],
                    (long?)schema["maximum"],
                    (long?)schema["default"],
                    Middle(schema),
                }
                    .OfType<long>()
                    .DefaultIfEmpty(1)
                    .Distinct()
                    .Select(number => JsonValue.Create(number)),
            ],
            "string" => [.. Strings(schema).Select(text => JsonValue.Create(text))],
            "array" => [.. Lists(name, schema)],
            "object" when name == "spec" => [.. PodSpecs.Select(example => JsonNode.Parse(example)!)],
            "object" when schema["properties"] is JsonObject => [Smallest(schema), .. Larger(name, schema)],
            "object" when schema["additionalProperties"] is JsonObject entry => [.. Maps(name, entry)],
            _ => [],
        };
    }

    /// <summary>Returns values that the schema must reject.</summary>
    public static IReadOnlyList<JsonNode> Invalid(JsonObject schema)
    {
        IEnumerable<JsonNode> candidates = (string?)schema["type"] switch
        {
            _ when schema["x-kubernetes-int-or-string"] is not null =>
            [
                JsonValue.Create("much"),
                JsonValue.Create("-1Gi"),
                JsonValue.Create("1.5.2Gi"),
                JsonValue.Create(""),
            ],
            "integer" =>
            [
                .. new[] { (long?)schema["minimum"] - 1, (long?)schema["maximum"] + 1, -7 }
                    .OfType<long>()
                    .Select(number => JsonValue.Create(number)),
            ],
            "string" =>
            [
                .. InvalidStrings
                    .Append(new string('a', (int?)schema["maxLength"] + 1 ?? 1))
                    .Select(text => JsonValue.Create(text)),
            ],
            "array" when schema["x-kubernetes-list-map-keys"] is not null && Item(schema) is { } item =>
            [
                new JsonArray(item.DeepClone(), item.DeepClone()),
            ],
            _ => [],
        };
        return [.. candidates.Where(value => StructuralSchema.Errors(schema, value, "").Any())];
    }

    /// <summary>Returns an object that contains only the required fields of the schema.</summary>
    public static JsonObject Smallest(JsonObject schema) =>
        new(
            (schema["required"] as JsonArray ?? [])
                .Select(name => (string)name!)
                .Select(name =>
                    KeyValuePair.Create(
                        name,
                        (JsonNode?)Valid(name, (JsonObject)schema["properties"]![name]!)[0].DeepClone()
                    )
                )
        );

    static IEnumerable<JsonNode> Larger(string name, JsonObject schema)
    {
        foreach (var (property, propertySchema) in StructuralSchema.Properties(schema))
        {
            if (Valid(property, propertySchema) is not [var first, ..])
                continue;
            var larger = Smallest(schema);
            larger[property] = first.DeepClone();
            yield return larger;
        }
    }

    static long? Middle(JsonObject schema) =>
        (long?)schema["minimum"] is { } minimum && (long?)schema["maximum"] is { } maximum
            ? (minimum + maximum) / 3
            : null;

    static IEnumerable<string> Strings(JsonObject schema)
    {
        if ((string?)schema["format"] == "date-time")
            return ["2026-11-23T10:00:00Z"];
        if ((string?)schema["pattern"] is not { } pattern)
            return ["", "any text", "\u2603"];
        var longest = new string('a', (int?)schema["maxLength"] ?? 1);
        return Candidates
            .Append(longest)
            .Where(word =>
                !StructuralSchema.Errors(schema, JsonValue.Create(word), "").Any()
                && !CelRules.Errors(schema, JsonValue.Create(word), old: null, "").Any()
            );
    }

    static IEnumerable<JsonNode> Lists(string name, JsonObject schema)
    {
        if (!CelRules.Errors(schema, new JsonArray(), old: null, "").Any())
            yield return new JsonArray();
        if (ListExamples.TryGetValue(name, out var example))
            yield return JsonNode.Parse(example)!;
        if (Item(schema, name) is { } item)
            yield return new JsonArray(item);
        if (schema["items"]!["pattern"] is not null && Valid(name, (JsonObject)schema["items"]!) is [var first, _, ..])
            yield return new JsonArray(first.DeepClone());
    }

    static JsonNode? Item(JsonObject schema, string name = "") =>
        Valid(name, (JsonObject)schema["items"]!) switch
        {
            [var only] => only.DeepClone(),
            { Count: > 1 } several => several[^1].DeepClone(),
            _ => null,
        };

    static IEnumerable<JsonNode> Maps(string name, JsonObject entry)
    {
        yield return new JsonObject();
        var value =
            entry["x-kubernetes-int-or-string"] is null && entry["pattern"] is null
                ? JsonValue.Create("payments")
                : Valid(name, entry)[1];
        var key = entry["x-kubernetes-int-or-string"] is null ? "team" : "memory";
        yield return new JsonObject { [key] = value.DeepClone() };
        yield return new JsonObject { [key] = value.DeepClone(), ["example.com/tier"] = value.DeepClone() };
    }
}
