using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests the inputs of the random walk tests. Admission itself is covered by <see cref="KubernetesAdmissionTests"/>.
/// </summary>
public sealed class AdmissionTests
{
    public static TheoryData<string> Fields => [.. SpecField.All.Select(one => one.Name)];

    public static TheoryData<string> ClusterCases =>
        [
            .. AdmissionCase
                .All.Select(row => row.Data)
                .Where(json => AdmissionCase.Parse(json) is { Kind: nameof(StoreCluster), Name: null })
                // Skip the case with a misspelled field, because random walks never generate unknown fields.
                .Where(json => !json.Contains("volumMounts", StringComparison.Ordinal)),
        ];

    [Theory]
    [MemberData(nameof(Fields))]
    public void Every_field_has_values_that_the_schema_accepts(string name)
    {
        var field = SpecField.All.Single(one => one.Name == name);
        var values = FieldValues.Valid(field.Path[^1], field.Schema);
        Assert.True(
            values.Count > 0,
            $"{name}: no valid values can be derived from the schema; add an example, or a matching keyword to"
                + $" {nameof(FieldValues)}"
        );
        foreach (var value in values)
            Assert.Empty(StructuralSchema.Errors(field.Schema, value, name));
    }

    [Fact]
    public void The_example_in_every_pattern_validation_message_matches_the_pattern()
    {
        const string Prefix = "must have a valid format, such as ";
        var schemas = SpecField
            .Leaves.Select(field => field.Schema["items"] as JsonObject ?? field.Schema)
            .Where(schema => schema["pattern"] is not null && schema["x-kubernetes-int-or-string"] is null);
        Assert.All(schemas, schema =>
        {
            var message = (string)schema["x-kubernetes-validations"]![0]!["message"]!;
            Assert.StartsWith(Prefix, message, StringComparison.Ordinal);
            Assert.Empty(StructuralSchema.Errors(schema, JsonValue.Create(message[Prefix.Length..]), ""));
        });
    }

    [Theory]
    [MemberData(nameof(ClusterCases))]
    public void The_simulated_admission_check_agrees_with_the_API_server(string json)
    {
        var expected = AdmissionCase.Parse(json);
        var rejection = CrdAdmission.Rejection(expected.Spec, expected.Old);
        Assert.True(expected.Rejected is null == rejection is null, rejection ?? "accepted");
    }
}
