using System.Text.Json.Nodes;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Converts a CustomResourceDefinition from apiextensions.k8s.io/v1beta1 to v1. The API server still stores CRDs as
/// v1beta1, but has not served that version since Kubernetes 1.22.
/// </summary>
static class CrdConversion
{
    /// <summary>
    /// The maximum number of versions. Each version gets a copy of the schema, so this limit bounds the size of the
    /// result.
    /// </summary>
    const int MaxVersions = 32;

    /// <summary>
    /// The fields that v1 stores separately for each CRD version. In v1beta1, such a field is stored once in the spec
    /// if it is the same for all versions.
    /// </summary>
    static readonly (string InSpec, string InVersion)[] PerVersion =
    [
        ("validation", "schema"),
        ("subresources", "subresources"),
        ("additionalPrinterColumns", "additionalPrinterColumns"),
        ("selectableFields", "selectableFields"),
    ];

    /// <summary>
    /// Converts the spec in place. If the v1 API cannot create the definition, returns <c>false</c> and leaves it
    /// unchanged. For example, only v1beta1 allowed setting preserveUnknownFields.
    /// </summary>
    public static bool TryConvertToV1(JsonObject definition)
    {
        if (definition["spec"] is not JsonObject spec || spec["preserveUnknownFields"]?.ToString() == "true")
            return false;
        var versions = (spec["versions"] as JsonArray ?? []).OfType<JsonObject>().ToList();
        if (versions.Count > MaxVersions)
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
