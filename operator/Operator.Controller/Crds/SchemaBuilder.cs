using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;

namespace Operator.Controller.Crds;

/// <summary>
/// Builds the structural schema of a class, with the type, description, default and limits of each property in
/// declaration order.
/// </summary>
static class SchemaBuilder
{
    const string Validations = "x-kubernetes-validations";

    public static JsonObject Object(Type type, Func<PropertyInfo, bool>? include = null)
    {
        var schema = new JsonObject { ["type"] = "object" };
        if (type.GetCustomAttribute<DocAttribute>() is { } doc)
            schema["description"] = doc.Text;
        var properties = new JsonObject();
        var required = new JsonArray();
        foreach (var (name, property) in GuardedJson.FieldsOf(type).OrderBy(field => field.Property.MetadataToken))
        {
            if (include is not null && !include(property))
                continue;
            properties[name] = Property(name, property);
            if (property.GetCustomAttribute<System.Runtime.CompilerServices.RequiredMemberAttribute>() is not null)
                required.Add(name);
        }

        schema["properties"] = properties;
        if (required.Count > 0)
            schema["required"] = required;
        if (type.IsDefined(typeof(AtomicAttribute)))
            schema["x-kubernetes-map-type"] = "atomic";
        Rules(type, schema);
        return schema;
    }

    static JsonObject Property(string name, PropertyInfo property)
    {
        var schema = property.IsDefined(typeof(OpaqueAttribute)) ? OpaqueObject() : ForType(property.PropertyType);
        var doc = property.GetCustomAttribute<DocAttribute>()
            ?? throw new InvalidOperationException(
                $"{property.DeclaringType!.Name}.{property.Name} has no [Doc] attribute"
            );
        schema["description"] = Description(property, doc.Text);
        if (property.GetCustomAttribute<DefaultAttribute>() is { Stored: true } stored)
            schema["default"] =
                stored.Value is string text && text.StartsWith('{')
                    ? JsonNode.Parse(text)
                    : JsonSerializer.SerializeToNode(stored.Value);
        CompleteDefault(schema);
        if (property.GetCustomAttribute<RangeAttribute>() is { } range)
        {
            schema["minimum"] = range.Minimum;
            schema["maximum"] = range.Maximum;
        }
        if (property.GetCustomAttribute<OneOfAttribute>() is { } choice)
            schema["enum"] = new JsonArray([.. choice.Values.Select(value => JsonSerializer.SerializeToNode(value))]);
        if (property.GetCustomAttribute<PatternAttribute>() is { } pattern)
            Pattern(schema["items"] as JsonObject ?? schema, pattern.Regex, pattern.Example, pattern.MaxLength);
        if (schema["additionalProperties"] is JsonObject entry)
        {
            if (LabelText.KeyRule(name) is { } keys)
                Add(schema, keys);
            if (LabelText.IsLabels(name))
                Pattern(entry, LabelText.Value, LabelText.ValueExample, LabelText.MaxValueLength);
        }

        if (property.GetCustomAttribute<ListMapAttribute>() is { } map)
        {
            schema["x-kubernetes-list-type"] = "map";
            schema["x-kubernetes-list-map-keys"] = new JsonArray([.. map.Keys.Select(key => JsonValue.Create(key))]);
            if (map.MaxItems > 0)
                schema["maxItems"] = map.MaxItems;
        }
        else if ((string?)schema["type"] == "array")
        {
            schema["x-kubernetes-list-type"] = property.IsDefined(typeof(ListSetAttribute)) ? "set" : "atomic";
        }

        Rules(property, schema);
        return schema;
    }

    /// <summary>
    /// Appends the allowed values and the default or an example to a description, because <c>kubectl explain</c> shows
    /// neither limits nor defaults.
    /// </summary>
    static string Description(PropertyInfo property, string text)
    {
        var sentences = new List<string> { text };
        if (property.GetCustomAttribute<OneOfAttribute>() is { } choice)
            sentences.Add($"One of: {string.Join(", ", choice.Values)}.");
        if (property.GetCustomAttribute<DefaultAttribute>() is { } assumed)
            sentences.Add($"Default: {assumed.Value}.");
        else if (
            property.GetCustomAttribute<PatternAttribute>() is { } pattern
            && !text.Contains("such as", StringComparison.Ordinal)
        )
            sentences.Add($"Example: {pattern.Example}.");
        return string.Join(' ', sentences);
    }

    /// <summary>
    /// Copies the default values of an object's fields into the default value of the object itself. The API server
    /// validates the object's default against the CEL rules before it applies the field defaults.
    /// </summary>
    public static void CompleteDefault(JsonObject schema)
    {
        foreach (var (name, field) in schema["properties"]?.AsObject() ?? [])
        {
            if (schema["default"] is JsonObject outer && field!["default"] is { } inner)
                outer.TryAdd(name, inner.DeepClone());
        }
    }

    static void Pattern(JsonObject schema, string regex, string example, int maxLength)
    {
        schema["pattern"] = regex;
        // The API server's own error shows only the regular expression, so this rule adds an example.
        Add(schema, new CelRule($"self.matches('{regex}')", $"must have a valid format, such as {example}"));
        if (maxLength > 0)
            schema["maxLength"] = maxLength;
    }

    static void Rules(MemberInfo member, JsonObject schema)
    {
        foreach (var attribute in member.GetCustomAttributes<RulesAttribute>())
        {
            foreach (var rule in attribute.Rules)
                Add(attribute.EachItem ? schema["items"]!.AsObject() : schema, rule);
        }
    }

    public static void Add(JsonObject schema, CelRule rule) =>
        (schema[Validations] ??= new JsonArray())
            .AsArray()
            .Add(new JsonObject { ["rule"] = rule.Rule, ["message"] = rule.Message });

    /// <summary>Removes the CEL rules from a schema and everything below it, in place.</summary>
    public static void RemoveRules(JsonObject schema)
    {
        schema.Remove(Validations);
        foreach (var child in schema.Select(field => field.Value).OfType<JsonObject>())
            RemoveRules(child);
    }

    static JsonObject ForType(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type == typeof(string) || type.IsEnum || type == typeof(Reason))
            return new JsonObject { ["type"] = "string" };
        if (type == typeof(DateTime))
            return new JsonObject { ["type"] = "string", ["format"] = "date-time" };
        if (type == typeof(Quantity))
            return QuantitySchema();
        if (type == typeof(V1Condition))
            return Condition();
        if (type.GenericTypeArguments is [var item])
            return new JsonObject { ["type"] = "array", ["items"] = ForType(item) };
        if (type.GenericTypeArguments is [_, var value])
            return new JsonObject { ["type"] = "object", ["additionalProperties"] = ForType(value) };
        return type.IsPrimitive || type.Namespace == typeof(V1Condition).Namespace
            ? PodSchemas.ForType(type)
            : Object(type);
    }

    internal static JsonObject OpaqueObject() =>
        new() { ["type"] = "object", ["x-kubernetes-preserve-unknown-fields"] = true };

    /// <summary>
    /// Returns the schema of a quantity. A CRD field can accept both strings and fractional numbers only if it has no
    /// type, but CEL rules cannot access an untyped field. A CEL rule cannot explain the restriction either, because a
    /// type error suppresses all CEL messages. The anyOf list therefore includes an alternative that serves only as a
    /// hint. The API server prints that alternative as the supported value when it rejects <c>cpu: 0.5</c>.
    /// </summary>
    static JsonObject QuantitySchema() =>
        new()
        {
            ["anyOf"] = new JsonArray(
                new JsonObject { ["enum"] = new JsonArray("a fraction in quotes ('0.5') or with a unit (500m)") },
                new JsonObject { ["multipleOf"] = 1 }
            ),
            ["minimum"] = 0,
            ["pattern"] = Quantity.Pattern,
            ["maxLength"] = Quantity.MaxLength,
            ["x-kubernetes-int-or-string"] = true,
        };

    /// <summary>
    /// Returns the schema of metav1.Condition. It is written by hand, because attributes cannot be added to a
    /// KubernetesClient type.
    /// </summary>
    static JsonObject Condition() =>
        new()
        {
            ["type"] = "object",
            ["properties"] = new JsonObject
            {
                ["type"] = WithDescription<string>("Type of the condition."),
                ["status"] = new JsonObject
                {
                    ["type"] = "string",
                    ["description"] = "Status of the condition: True, False or Unknown.",
                    ["enum"] = new JsonArray("True", "False", "Unknown"),
                },
                ["reason"] = WithDescription<string>("Machine-readable reason for the condition's status."),
                ["message"] = WithDescription<string>("Human-readable explanation of the condition's status."),
                ["observedGeneration"] = WithDescription<long>(
                    "The generation of the spec that the condition is based on."
                ),
                ["lastTransitionTime"] = WithDescription<DateTime>(
                    "Time at which the condition's status last changed."
                ),
            },
            ["required"] = new JsonArray("type", "status", "reason", "message", "lastTransitionTime"),
        };

    public static JsonObject WithDescription<T>(string description)
    {
        var schema = ForType(typeof(T));
        schema["description"] = description;
        return schema;
    }
}
