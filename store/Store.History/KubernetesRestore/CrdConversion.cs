using System.Text.Json.Nodes;

namespace Store.History.KubernetesRestore;

/// <summary>Converts a CustomResourceDefinition from apiextensions.k8s.io/v1beta1, in which the API server stores it
/// but which it has not served since Kubernetes 1.22, to v1.</summary>
static class CrdConversion
{
    /// <summary>Each version gets a copy of the schema, so their number bounds the size of the result.</summary>
    const int VersionsMax = 32;

    /// <summary>v1beta1 stores these once in the spec when all versions agree; v1 has them in each version.</summary>
    static readonly (string InSpec, string InVersion)[] PerVersion =
    [
        ("validation", "schema"),
        ("subresources", "subresources"),
        ("additionalPrinterColumns", "additionalPrinterColumns"),
        ("selectableFields", "selectableFields"),
    ];

    /// <summary>Converts the spec in place. Returns false, and changes nothing, for a definition that v1 cannot create:
    /// one that preserves unknown fields throughout, as only v1beta1 allowed.</summary>
    public static bool TryConvertToV1(JsonObject definition)
    {
        if (definition["spec"] is not JsonObject spec || spec["preserveUnknownFields"]?.ToString() == "true")
            return false;
        var versions = (spec["versions"] as JsonArray ?? []).OfType<JsonObject>().ToList();
        if (versions.Count > VersionsMax)
            return false;
        spec.Remove("preserveUnknownFields");
        spec.Remove("version");
        foreach (var (inSpec, inVersion) in PerVersion)
            if (spec.Remove(inSpec, out var shared) && shared is not null)
                versions.ForEach(version => version[inVersion] = shared.DeepClone());
        foreach (var version in versions)
        foreach (var column in (version["additionalPrinterColumns"] as JsonArray ?? []).OfType<JsonObject>())
            Move(column, "JSONPath", column, "jsonPath");
        if (spec["conversion"] is JsonObject conversion)
            ConvertWebhook(conversion);
        return true;
    }

    static void ConvertWebhook(JsonObject conversion)
    {
        var webhook = new JsonObject();
        Move(conversion, "webhookClientConfig", webhook, "clientConfig");
        Move(conversion, "conversionReviewVersions", webhook, "conversionReviewVersions");
        if (webhook.Count > 0)
            conversion["webhook"] = webhook;
    }

    static void Move(JsonObject source, string sourceName, JsonObject target, string targetName)
    {
        if (source.Remove(sourceName, out var value))
            target[targetName] = value;
    }
}
