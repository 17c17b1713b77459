using System.Reflection;
using System.Text.Json.Nodes;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Controller.Crds;

/// <summary>Makes a CustomResourceDefinition from an entity class and its attributes: the same class always gives the
/// same text.</summary>
static class CrdBuilder
{
    /// <summary>Carries a hash of the schema, so that an operator can tell an older CRD in the cluster from the one it
    /// was built with.</summary>
    public const string SchemaHashAnnotation = "storecluster.io/schema-hash";

    public static string Yaml<T>() =>
        "# Generated from operator/Operator.Api: change the classes there, then run `make crds`.\n"
        + YamlText.Write(Build(typeof(T)));

    public static JsonObject Build(Type entity)
    {
        var resource = entity.GetCustomAttribute<ResourceAttribute>()
            ?? throw new InvalidOperationException($"{entity.Name} has no [Resource]");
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
                    // Without it an upgrade by Helm deletes a definition that kubectl has made anew, with all objects.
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
        // Server-side apply drops a spec that it has emptied.
        if (schema["required"] is null)
            properties["spec"]!["default"] = new JsonObject();
        SchemaBuilder.CompleteDefault(properties["spec"]!.AsObject());
        DefaultLimits.Add(properties["spec"]!.AsObject());
        AllowEmptying(properties["spec"]!.AsObject());
        // Status repeats types of the spec with resolved values, which the rules for user input would reject.
        SchemaBuilder.RemoveRules(properties["status"]!.AsObject());
        // Tools that wait for health treat an object without a status as healthy.
        if (properties["status"]!["properties"]!["observedGeneration"] is not null)
            properties["status"]!["default"] = new JsonObject { ["observedGeneration"] = -1 };
        properties.Insert(0, "apiVersion", SchemaBuilder.Described<string>("Version of the schema of this object."));
        properties.Insert(1, "kind", SchemaBuilder.Described<string>("Kind of this object."));
        properties.Insert(2, "metadata", new JsonObject { ["type"] = "object" });
        return schema;
    }

    /// <summary>When server-side apply removes the last entry of an object, as in a Helm upgrade to
    /// <c>resources: {}</c>, the API server turns the object into null and validates that. So optional objects and
    /// lists are nullable, and null means absent. See <see cref="AtomicAttribute"/> for the exceptions.</summary>
    static void AllowEmptying(JsonObject schema)
    {
        if (schema["items"] is JsonObject items)
            AllowEmptying(items);
        var required = (schema["required"] as JsonArray)?.Select(name => (string?)name) ?? [];
        foreach (var (name, value) in schema["properties"] as JsonObject ?? [])
        {
            var property = value!.AsObject();
            var canBeEmpty = (string?)property["type"] is "object" or "array" && property["required"] is null;
            if (canBeEmpty && property["default"] is null && !required.Contains(name))
                property["nullable"] = true;
            AllowEmptying(property);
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
        // A priority of 0 is the API server's default: written out, it would show as a difference for ever.
        if (column.Priority != 0)
            node["priority"] = column.Priority;
        return node;
    }
}
