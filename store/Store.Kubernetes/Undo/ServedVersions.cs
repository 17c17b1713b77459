using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Converts objects from their storage version to a version that the API server serves. These versions differ for
/// CustomResourceDefinitions, for kinds that recently graduated to a stable version, and for objects that have not been
/// written since an upgrade.
/// </summary>
static class ServedVersions
{
    /// <summary>The directory of CustomResourceDefinitions.</summary>
    public const string Crds = KubernetesResource.Definitions;

    /// <summary>
    /// Returns the type as which a custom resource can be sent, or <c>null</c> if only a conversion webhook could
    /// convert it. Discovery cannot be used, because the CRD may not exist yet.
    /// </summary>
    public static ApiType? CustomType(KubernetesKey key, JsonObject resource, JsonObject definition)
    {
        var served = definition
            .Items("spec", "versions")
            .Where(entry => entry.Text("served") == "true")
            .OrderByDescending(entry => entry.Text("storage") == "true")
            .Select(entry => $"{key.Resource.Group}/{entry.Text("name")}")
            .Where(ApiType.IsApiVersion)
            .ToList();
        var version =
            served.Contains(resource.Text("apiVersion")!) ? resource.Text("apiVersion")
            : definition.Text("spec", "conversion", "strategy") == "Webhook" ? null
            : served.FirstOrDefault();
        var kind = definition.Text("spec", "names", "kind") ?? "";
        var scope = definition.Text("spec", "scope");
        return version is null ? null : new(version, key.Resource.Plural, kind, scope == "Namespaced");
    }

    /// <summary>
    /// Converts an object in place. A kind usually keeps its schema when it graduates. If it did not, the API server's
    /// strict field validation rejects the object.
    /// </summary>
    public static bool TryConvert(KubernetesKey key, JsonObject resource, string apiVersion)
    {
        resource["apiVersion"] = apiVersion;
        return key.Resource.Directory switch
        {
            Crds => CrdConversion.TryConvertToV1(resource),
            // An empty selector matches no pods in v1beta1 but all pods in v1.
            "poddisruptionbudgets" => resource.At("spec", "selector") is not JsonObject { Count: 0 },
            _ => true,
        };
    }
}
