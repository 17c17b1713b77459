using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cel;
using k8s.Models;

namespace Operator.Tests;

/// <summary>
/// Evaluates x-kubernetes-validations rules, including the subset of the Kubernetes quantity library that the CRDs use.
/// </summary>
static class CelRules
{
    sealed record Amount(decimal Value);

    static readonly CelEnvironment SharedEnvironment = CreateEnvironment();
    static readonly Dictionary<string, CelProgramDelegate> Programs = new(StringComparer.Ordinal);

    /// <summary>Returns the path and message of every rule that <paramref name="value"/> violates.</summary>
    /// <param name="old">
    /// The previous value, or <c>null</c> on creation. Rules that refer to oldSelf apply only to updates.
    /// </param>
    public static IEnumerable<string> Errors(JsonObject schema, JsonNode? value, JsonNode? old, string path)
    {
        // Skip empty maps. The conversion to CEL values adds a placeholder key to an empty object, and the rules that
        // validate map keys would reject that key.
        if (value is JsonObject { Count: 0 } && schema.ContainsKey("additionalProperties"))
            yield break;
        foreach (var rule in schema["x-kubernetes-validations"] as JsonArray ?? [])
        {
            var text = (string)rule!["rule"]!;
            if (text.Contains("oldSelf", StringComparison.Ordinal) && old is null)
                continue;
            if (!Evaluate(text, value, old))
                yield return $"{path}: {(string)rule["message"]!}";
        }

        foreach (var (name, property) in StructuralSchema.Properties(schema))
        {
            if (value?[name] is not { } nested)
                continue;
            foreach (var error in Errors(property, nested, old?[name], $"{path}.{name}"))
                yield return error;
        }

        if (value is not JsonArray items || schema["items"] is not JsonObject itemSchema)
            yield break;
        foreach (var error in items.SelectMany((item, index) => Errors(itemSchema, item, null, $"{path}[{index}]")))
            yield return error;
    }

    static bool Evaluate(string rule, JsonNode? value, JsonNode? old) =>
        Evaluate(rule, ("self", value), ("oldSelf", old));

    public static bool Evaluate(string rule, params (string Name, JsonNode? Value)[] variables)
    {
        lock (Programs)
        {
            if (!Programs.TryGetValue(rule, out var program))
                Programs[rule] = program = SharedEnvironment.Compile(rule);
            try
            {
                return (bool)program(variables.ToDictionary(one => one.Name, one => ToCelValue(one.Value)))!;
            }
            catch (Exception failure) when (failure is FormatException or OverflowException or CelException)
            {
                // A rule that cannot be evaluated, for example because of an invalid quantity, counts as violated.
                return false;
            }
        }
    }

    static CelEnvironment CreateEnvironment()
    {
        var environment = new CelEnvironment(null, null);
        environment.RegisterFunction("quantity", [typeof(string)], arguments => new Amount(
            new ResourceQuantity((string)arguments[0]!).ToDecimal()
        ));
        environment.RegisterFunction("isQuantity", [typeof(string)], arguments =>
            new Api.Quantity((string)arguments[0]!).IsValid
        );
        environment.RegisterFunction("asApproximateFloat", [typeof(Amount)], arguments =>
            (double)((Amount)arguments[0]!).Value
        );
        environment.RegisterFunction("isLessThan", [typeof(Amount), typeof(Amount)], arguments =>
            ((Amount)arguments[0]!).Value < ((Amount)arguments[1]!).Value
        );
        environment.RegisterFunction("isGreaterThan", [typeof(Amount), typeof(Amount)], arguments =>
            ((Amount)arguments[0]!).Value > ((Amount)arguments[1]!).Value
        );
        return environment;
    }

    static object? ToCelValue(JsonNode? value) =>
        value switch
        {
            null => null,
            // Add a placeholder key. In this CEL library, unlike in Kubernetes, has() returns false for an empty
            // object.
            JsonObject { Count: 0 } => new Dictionary<string, object?> { [""] = null },
            JsonObject item => item.ToDictionary(pair => pair.Key, pair => ToCelValue(pair.Value)),
            JsonArray list => list.Select(ToCelValue).ToList(),
            _ => value.GetValueKind() switch
            {
                JsonValueKind.String => (string)value!,
                JsonValueKind.True => true,
                JsonValueKind.False => false,
                _ when long.TryParse(value.ToJsonString(), CultureInfo.InvariantCulture, out var integer) => integer,
                _ => (object)double.Parse(value.ToJsonString(), CultureInfo.InvariantCulture),
            },
        };
}
