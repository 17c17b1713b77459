using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Represents an entry in an Admission/Cases file: a create or update request and the expected API server response.
/// </summary>
sealed record AdmissionCase(JsonObject Entry)
{
    /// <summary>All cases as JSON text, which also identifies each case in the test report.</summary>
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

    /// <summary>The spec before an update, or <c>null</c> for a create request.</summary>
    public JsonObject? Old => Entry["old"]?.AsObject();

    /// <summary>A substring of the expected error message, or <c>null</c> if the request must be accepted.</summary>
    public string? Rejected => (string?)Entry["rejected"];

    public static AdmissionCase Parse(string json) => new(JsonNode.Parse(json)!.AsObject());
}
