using System.Text.Json.Nodes;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>Describes objects to the user. Names are untrusted, so control characters are escaped.</summary>
public static class ObjectText
{
    /// <summary>Returns a title such as "deployments.apps shop/web".</summary>
    public static string Title(KubernetesKey key) =>
        ControlCharacters.Escape($"{key.Resource} {(key.Namespace is null ? "" : key.Namespace + "/")}{key.Name}");

    /// <summary>Returns the effects of restoring an object that the user should review.</summary>
    public static IEnumerable<string> Effects(KubernetesKey key, JsonObject resource)
    {
        if (IsBinding(key))
            yield return $"grants {Reference(resource["roleRef"])} to"
                + $" {string.Join(", ", resource.Items("subjects").Select(Reference).DefaultIfEmpty("no subject"))}";
        if (ServerManagedFields.IsTokenSecret(key, resource))
            yield return "Kubernetes issues a new token for it";
    }

    public static bool IsBinding(KubernetesKey key) =>
        key.Resource.Directory is "rolebindings" or "clusterrolebindings";

    public static string Reference(JsonNode? reference) =>
        $"{reference.Text("kind")} {(reference.Text("namespace") is { Length: > 0 } space ? space + "/" : "")}"
        + reference.Text("name");

    /// <summary>Describes what keeps an object terminating. A Namespace reports on its contents.</summary>
    internal static IEnumerable<string> DeletionBlockers(JsonNode? live) =>
        live.Items("status", "conditions")
            .Where(condition => live.Text("kind") == "Namespace" && condition.Text("status") == "True")
            .Select(condition => condition.Text("message") ?? "")
            .Concat(live.Items("metadata", "finalizers").Select(finalizer => $"finalizer {finalizer}"))
            .Concat(
                // Every Namespace has the finalizer "kubernetes", which the conditions explain.
                live.Items("spec", "finalizers")
                    .Where(finalizer => live.Text("kind") == "Namespace" && $"{finalizer}" != "kubernetes")
                    .Select(finalizer => $"finalizer {finalizer}")
            );
}
