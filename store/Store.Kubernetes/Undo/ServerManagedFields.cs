using System.Text.Json.Nodes;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Handles the fields that belong to one incarnation of an object. With their old values, Kubernetes would reject a
/// restored object or delete it again.
/// </summary>
static class ServerManagedFields
{
    /// <summary>
    /// Owner references and managed fields are restored in a second step, by <see cref="Ownership"/>.
    /// </summary>
    static readonly string[][] Metadata = Under(
        ["metadata"],
        "uid",
        "resourceVersion",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "generation",
        "managedFields",
        "ownerReferences",
        "selfLink"
    );

    static readonly string[] Annotations = ["metadata", "annotations"];

    /// <summary>The labels that Kubernetes generates for a Job along with its UID-based selector.</summary>
    static readonly string[] JobLabels =
    [
        "batch.kubernetes.io/controller-uid",
        "batch.kubernetes.io/job-name",
        "controller-uid",
        "job-name",
    ];

    /// <summary>Returns a copy from which an object can be created.</summary>
    public static JsonObject ForCreate(KubernetesKey key, JsonObject resource)
    {
        var body = Without(resource, OfIncarnation(key, resource));
        // The API server ignores the status of a custom resource unless it is an ordinary field of that type.
        if (!key.Resource.IsCustom)
            body.Remove("status");
        return body;
    }

    /// <summary>
    /// Returns a copy that replaces a live object, and that keeps what controllers have assigned to it.
    /// </summary>
    public static JsonObject ForUpdate(KubernetesKey key, JsonObject resource, JsonNode live)
    {
        var body = Comparable(key, resource);
        body["apiVersion"] = resource.Text("apiVersion");
        foreach (var path in OfIncarnation(key, resource).Concat(AssignedLater(key)))
            if (live.At(path) is { } value)
                path[..^1].Aggregate(body, ChildOf)[path[^1]] = value.DeepClone();
        if (key.Resource.IsCustom && live.Field("status") is { } status)
            body["status"] = status.DeepClone();
        return body;
    }

    /// <summary>Returns whether replacing one version with the other would change nothing.</summary>
    public static bool AreEquivalent(KubernetesKey key, JsonObject one, JsonObject other) =>
        JsonNode.DeepEquals(Comparable(key, one), Comparable(key, other));

    public static bool IsTokenSecret(KubernetesKey key, JsonObject resource) =>
        key.Resource.Directory == "secrets" && resource.Text("type") == "kubernetes.io/service-account-token";

    static JsonObject Comparable(KubernetesKey key, JsonObject resource)
    {
        var copy = Without(
            resource,
            [.. OfIncarnation(key, resource), .. AssignedLater(key), ["status"], ["apiVersion"]]
        );
        if (key.Resource.Directory == ServiceAddresses.Directory)
            ServiceAddresses.RemoveAllocated(copy, resource, _ => true);
        return copy;
    }

    static string[][] OfIncarnation(KubernetesKey key, JsonObject resource) =>
        [
            .. Metadata,
            .. key.Resource.Directory switch
            {
                "daemonsets" => Under(Annotations, "deprecated.daemonset.template.generation"),
                "deployments" => Under(Annotations, "deployment.kubernetes.io/revision"),
                "jobs" when resource.Text("spec", "manualSelector") != "true" =>
                [
                    ["spec", "selector"],
                    .. Under(["spec", "template", "metadata", "labels"], JobLabels),
                    .. Under(["metadata", "labels"], JobLabels),
                ],
                // A PVC that claims to be bound would enter the Lost phase.
                "persistentvolumeclaims" => Under(
                    Annotations,
                    "pv.kubernetes.io/bind-completed",
                    "pv.kubernetes.io/bound-by-controller",
                    "volume.kubernetes.io/selected-node"
                ),
                // Kubernetes releases a volume that references the UID of a deleted PVC, and may then delete its data.
                "persistentvolumes" => Under(["spec", "claimRef"], "uid", "resourceVersion"),
                "pods" => Under(["spec"], "nodeName", "ephemeralContainers"),
                // The old token names the UID of the old ServiceAccount. Kubernetes issues a new one.
                _ when IsTokenSecret(key, resource) =>
                [
                    ["data"],
                    .. Under(Annotations, "kubernetes.io/service-account.uid"),
                ],
                _ => [],
            },
        ];

    /// <summary>Returns the fields that a new object starts with, but that an update must not reset.</summary>
    static string[][] AssignedLater(KubernetesKey key) =>
        key.Resource.Directory == VolumeBindings.Claims
            ?
            [
                ["metadata", "finalizers"],
                ["spec", "volumeName"],
            ]
            :
            [
                ["metadata", "finalizers"],
            ];

    static JsonObject Without(JsonObject resource, IEnumerable<string[]> paths)
    {
        var copy = (JsonObject)resource.DeepClone();
        foreach (var path in paths)
            (copy.At(path.AsSpan(..^1)) as JsonObject)?.Remove(path[^1]);
        if (copy["metadata"] is JsonObject metadata)
            foreach (var map in (string[])["annotations", "labels"])
                if (metadata[map] is JsonObject { Count: 0 })
                    metadata.Remove(map);
        return copy;
    }

    static JsonObject ChildOf(JsonObject parent, string name) =>
        parent[name] as JsonObject ?? (JsonObject)(parent[name] = new JsonObject());

    static string[][] Under(string[] parent, params string[] names) =>
        [.. names.Select(name => (string[])[.. parent, name])];
}
