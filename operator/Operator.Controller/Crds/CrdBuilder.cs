using System.Reflection;
using System.Text.Json.Nodes;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Controller.Crds;

/// <summary>
/// Generates a CustomResourceDefinition from an entity class and its attributes. The output is deterministic.
/// </summary>
static class CrdBuilder
{
    /// <summary>
    /// The annotation that contains a hash of the schema. The operator uses it to detect that the installed CRD differs
    /// from the CRD that the operator was built with.
    /// </summary>
    public const string SchemaHashAnnotation = "storecluster.io/schema-hash";

    public static string Yaml<T>() =>
        "# Generated from operator/Operator.Api: change the classes there, then run `make crds`.\n"
        + YamlText.Write(Build(typeof(T)));

    public static JsonObject Build(Type entity)
    {
        var resource = entity.GetCustomAttribute<ResourceAttribute>()
            ?? throw new InvalidOperationException($"{entity.Name} has no [Resource] attribute");
        var schema = RootSchema(entity);
        return new JsonObject
        {
            ["apiVersion"] = "apiextensions.k8s.io/v1",
            ["kind"] = "CustomResourceDefinition",
            ["metadata"] = new JsonObject
            {
                ["name"] = $"{resource.Plural}.{resource.Group}",
                ["annotations"] = new JsonObject
                {
                    // Without this annotation, a Helm upgrade would delete a CRD that was recreated with kubectl, along
                    // with all of its custom resources.
                    ["helm.sh/resource-policy"] = "keep",
                    [SchemaHashAnnotation] = Fingerprint.Of(schema.ToJsonString()),
                },
            },
            ["spec"] = new JsonObject
            {
                ["group"] = resource.Group,
                ["names"] = Names(resource),
                ["scope"] = "Namespaced",
                ["versions"] = new JsonArray(Version(entity, resource.Version, schema)),
            },
        };
    }

    static JsonObject RootSchema(Type entity)
    {
        var schema = SchemaBuilder.Object(entity, member => member.Name is "Spec" or "Status");
        var properties = schema["properties"]!.AsObject();
        // Server-side apply removes the spec when the last field of the spec is removed, so the spec needs a default
        // value.
        if (schema["required"] is null)
            properties["spec"]!["default"] = new JsonObject();
        SchemaBuilder.CompleteDefault(properties["spec"]!.AsObject());
        DefaultLimits.Add(properties["spec"]!.AsObject());
        MakeOptionalFieldsNullable(properties["spec"]!.AsObject());
        // The status reuses spec types but stores resolved values in them. The validation rules for user input would
        // reject those values.
        SchemaBuilder.RemoveRules(properties["status"]!.AsObject());
        // Without this default, health checks would treat an object that has no status yet as healthy.
        if (properties["status"]!["properties"]!["observedGeneration"] is not null)
            properties["status"]!["default"] = new JsonObject { ["observedGeneration"] = -1 };
        properties.Insert(
            0,
            "apiVersion",
            SchemaBuilder.WithDescription<string>("The API version of this object's schema.")
        );
        properties.Insert(1, "kind", SchemaBuilder.WithDescription<string>("The kind of this object."));
        properties.Insert(2, "metadata", new JsonObject { ["type"] = "object" });
        return schema;
    }

    /// <summary>
    /// Makes optional objects and lists nullable, and null is treated as absent. When server-side apply removes the
    /// last entry of an object, the API server sets the object to null and validates that value. This happens, for
    /// example, when a Helm upgrade sets <c>resources: {}</c>. See <see cref="AtomicAttribute"/> for the exceptions.
    /// </summary>
    static void MakeOptionalFieldsNullable(JsonObject schema)
    {
        if (schema["items"] is JsonObject items)
            MakeOptionalFieldsNullable(items);
        var required = (schema["required"] as JsonArray)?.Select(name => (string?)name) ?? [];
        foreach (var (name, value) in schema["properties"] as JsonObject ?? [])
        {
            var property = value!.AsObject();
            var canBeEmpty = (string?)property["type"] is "object" or "array" && property["required"] is null;
            if (canBeEmpty && property["default"] is null && !required.Contains(name))
                property["nullable"] = true;
            MakeOptionalFieldsNullable(property);
        }
    }

    static JsonObject Names(ResourceAttribute resource) =>
        new()
        {
            ["kind"] = resource.Kind,
            ["listKind"] = resource.Kind + "List",
            ["plural"] = resource.Plural,
            ["singular"] = resource.Kind.ToLowerInvariant(),
            ["shortNames"] = new JsonArray([.. resource.ShortNames.Select(name => JsonValue.Create(name))]),
        };

    static JsonObject Version(Type entity, string version, JsonObject schema)
    {
        var subresources = new JsonObject { ["status"] = new JsonObject() };
        if (entity.GetCustomAttribute<ScaleAttribute>() is { } scale)
        {
            subresources["scale"] = new JsonObject
            {
                ["specReplicasPath"] = scale.SpecReplicasPath,
                ["statusReplicasPath"] = scale.StatusReplicasPath,
                ["labelSelectorPath"] = scale.LabelSelectorPath,
            };
        }

        return new JsonObject
        {
            ["name"] = version,
            ["served"] = true,
            ["storage"] = true,
            ["subresources"] = subresources,
            ["additionalPrinterColumns"] = new JsonArray([
                .. entity.GetCustomAttributes<PrinterColumnAttribute>().Select(Column),
            ]),
            ["schema"] = new JsonObject { ["openAPIV3Schema"] = schema },
        };
    }

    static JsonObject Column(PrinterColumnAttribute column)
    {
        var node = new JsonObject
        {
            ["name"] = column.Name,
            ["type"] = column.Type,
            ["jsonPath"] = column.JsonPath,
        };
        if (column.Description is { } description)
            node["description"] = description;
        // The API server omits the default priority of 0, so an explicit 0 would show up as a permanent diff.
        if (column.Priority != 0)
            node["priority"] = column.Priority;
        return node;
    }
}
