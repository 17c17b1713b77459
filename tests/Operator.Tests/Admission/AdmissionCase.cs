using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>An entry of a file in Admission/Cases: a create or an update, and the API server's expected
/// response.</summary>
sealed record AdmissionCase(JsonObject Entry)
{
    /// <summary>Every case as JSON text, which is also its name in the test report.</summary>
    public static TheoryData<string> All =>
        [
            .. Directory
                .GetFiles(Repository.At("tests", "Operator.Tests", "Admission", "Cases"), "*.yaml")
                .Order(StringComparer.Ordinal)
                .SelectMany(file => Yaml.Read<JsonArray>(File.ReadAllText(file)))
                .Select(entry => entry!.ToJsonString())
                .Distinct(),
        ];

    public string Kind => (string?)Entry["kind"] ?? nameof(StoreCluster);

    public string? Name => (string?)Entry["name"];

    public JsonObject Spec => Entry["spec"]!.AsObject();

    /// <summary>The spec before an update; null for a create.</summary>
    public JsonObject? Old => Entry["old"]?.AsObject();

    /// <summary>A part of the error message; null if the request is accepted.</summary>
    public string? Rejected => (string?)Entry["rejected"];

    public static AdmissionCase Parse(string json) => new(JsonNode.Parse(json)!.AsObject());
}
