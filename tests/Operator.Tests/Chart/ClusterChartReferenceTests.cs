using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Operator.Api;
using Operator.Controller.Crds;
using Xunit;

namespace Operator.Tests;

/// <summary>Keeps the schema, the advice and the guide of the store-cluster chart consistent with the CRDs.</summary>
public sealed partial class ClusterChartReferenceTests
{
    /// <summary>
    /// The schema has only names, types and enums. The API server checks the rest, but Helm 3 would let it drop a
    /// misspelled field with only a warning.
    /// </summary>
    [Fact]
    public void The_values_schema_is_up_to_date()
    {
        var schedule = SpecOf(typeof(StoreBackupSchedule));
        schedule["properties"]!.AsObject().Remove("clusterRef");
        var path = Path.Combine(ClusterChart.Location, "values.schema.json");
        var text = File.ReadAllText(path);
        var expected = $$"""
            {{text[..text.IndexOf("\"definitions\":", StringComparison.Ordinal)]}}"definitions": {
                "StoreCluster": {{Format(Reduce(SpecOf(typeof(StoreCluster)), "spec"), "    ")}},
                "StoreBackupSchedule": {{Format(Reduce(schedule, "spec"), "    ")}}
              }
            }

            """;
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(path, expected);
        Assert.True(
            File.ReadAllText(path) == expected,
            $"{path} is out of date: run UPDATE_GOLDEN=1 dotnet run --project tests/Operator.Tests --"
                + " --filter ReferenceTests"
        );
    }

    [Theory]
    [InlineData("README.md")]
    [InlineData("bitnami-values.yaml")]
    [InlineData("templates/NOTES.txt")]
    public void Every_field_that_the_chart_recommends_exists(string file)
    {
        var spec = SpecOf(typeof(StoreCluster));
        var fields = Field().Matches(File.ReadAllText(Path.Combine(ClusterChart.Location, file)));
        Assert.NotEmpty(fields);
        Assert.All(fields, field =>
            Assert.NotNull(
                field
                    .Value.Split('.')
                    .Skip(1)
                    .Aggregate<string, JsonNode?>(spec, (at, name) => at?["properties"]?[name])
            )
        );
    }

    [Fact]
    public void The_chart_has_the_version_and_the_store_image_of_the_operator_chart()
    {
        static JsonObject Read(string chart, string file) =>
            Yaml.Read<JsonObject>(File.ReadAllText(Repository.At("charts", chart, file)));

        foreach (var field in new[] { "version", "appVersion", "kubeVersion" })
            Assert.Equal(
                $"{Read("store-operator", "Chart.yaml")[field]}",
                $"{Read("store-cluster", "Chart.yaml")[field]}"
            );
        Assert.Equal(
            (string?)Read("store-operator", "values.yaml")["defaults"]!["storeImage"],
            (string?)Read("store-cluster", "values.yaml")["tests"]!["image"]
        );
    }

    static JsonNode SpecOf(Type kind) =>
        CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!;

    /// <summary>Converts a CRD schema to JSON Schema. Null is allowed, because it removes a value in Helm.</summary>
    static JsonObject Reduce(JsonNode schema, string path)
    {
        var reduced = new JsonObject();
        if (schema["enum"] is JsonArray options)
            reduced["enum"] = new JsonArray([.. options.Select(option => option?.DeepClone()), null]);
        else if (schema["type"] is { } type)
            reduced["type"] = new JsonArray(type.DeepClone(), "null");
        // The nested types of a PodSpec belong to Kubernetes, and would triple the size of the file.
        if (path.StartsWith("spec.podTemplate.spec.", StringComparison.Ordinal))
            return reduced;
        foreach (var keyword in new[] { "items", "additionalProperties" })
        {
            if (schema[keyword] is JsonObject element)
                reduced[keyword] = Reduce(element, path);
        }

        if (schema["properties"] is JsonObject fields)
        {
            reduced["additionalProperties"] = false;
            reduced["properties"] = new JsonObject(
                fields.Select(field =>
                    KeyValuePair.Create(field.Key, (JsonNode?)Reduce(field.Value!, $"{path}.{field.Key}"))
                )
            );
        }

        return reduced;
    }

    /// <summary>Formats JSON with one line for each object that has no nested objects.</summary>
    static string Format(JsonNode? node, string indent) =>
        node switch
        {
            JsonArray items => $"[{string.Join(", ", items.Select(item => Format(item, indent)))}]",
            JsonObject { Count: > 0 } map when map.Any(entry => entry.Value is JsonObject) =>
                $"{{\n{indent}  {Entries(map, $",\n{indent}  ", $"{indent}  ")}\n{indent}}}",
            JsonObject { Count: > 0 } map => $"{{ {Entries(map, ", ", indent)} }}",
            _ => node?.ToJsonString() ?? "null",
        };

    static string Entries(JsonObject map, string separator, string indent) =>
        string.Join(separator, map.Select(entry => $"\"{entry.Key}\": {Format(entry.Value, indent)}"));

    [GeneratedRegex(@"(?<![$\w])spec(\.\w+)+")]
    private static partial Regex Field();
}
