using System.Text.Json.Nodes;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>Removes the fields that would cause Kubernetes to reject a restored object or delete it again.</summary>
static class ServerManagedFields
{
    /// <summary>
    /// The metadata fields that the API server assigns. Owner references are included because they identify owners by
    /// UID, and the garbage collector deletes an object whose owner no longer exists.
    /// </summary>
    static readonly string[] MetadataFields =
    [
        "uid",
        "resourceVersion",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "generation",
        "managedFields",
        "ownerReferences",
        "selfLink",
    ];

    /// <summary>
    /// The annotations that mark a PVC as already bound, which would put a restored PVC in the Lost phase.
    /// </summary>
    static readonly string[] BindingAnnotations =
    [
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
    ];

    /// <summary>
    /// The labels that Kubernetes generates for a Job along with its UID-based selector. The API server rejects a new
    /// Job that reuses the label values of another Job.
    /// </summary>
    static readonly string[] JobLabels =
    [
        "batch.kubernetes.io/controller-uid",
        "batch.kubernetes.io/job-name",
        "controller-uid",
        "job-name",
    ];

    public static void Remove(JsonObject resource)
    {
        resource.Remove("status");
        if (resource["metadata"] is JsonObject metadata)
        {
            Remove(metadata, MetadataFields);
            if (metadata["annotations"] is JsonObject annotations)
            {
                Remove(annotations, BindingAnnotations);
                if (annotations.Count == 0)
                    metadata.Remove("annotations");
            }
        }
        RemoveOfKind(resource, resource.Kind());
    }

    static void RemoveOfKind(JsonObject resource, string kind)
    {
        // Remove the UID from the claim reference, so that the volume waits for a PVC with the same name. Kubernetes
        // releases a volume that references the UID of a deleted PVC, and may then delete its data.
        if (kind == "PersistentVolume" && resource["spec"].Field("claimRef") is JsonObject claim)
            Remove(claim, ["uid", "resourceVersion"]);
        if (
            kind == "Job"
            && resource["spec"] is JsonObject spec
            && spec["manualSelector"]?.ToString() != "true"
            && spec.Remove("selector")
            && spec["template"].Field("metadata").Field("labels") is JsonObject labels
        )
            Remove(labels, JobLabels);
        // Kubernetes deletes a token Secret that references a deleted ServiceAccount. Removing the old UID and token
        // causes Kubernetes to issue a new token for the current ServiceAccount.
        if (kind == "Secret" && resource["type"]?.ToString() == "kubernetes.io/service-account-token")
        {
            (resource["metadata"].Field("annotations") as JsonObject)?.Remove("kubernetes.io/service-account.uid");
            resource.Remove("data");
        }
    }

    /// <summary>Removes unknown fields, which would cause kubectl to reject the whole object.</summary>
    /// <returns>The number of fields removed.</returns>
    public static int RemoveUnknown(JsonNode? node)
    {
        if (node is JsonArray list)
            return list.Sum(RemoveUnknown);
        if (node is not JsonObject fields)
            return 0;
        var unknown = fields
            .Select(field => field.Key)
            .Where(name => name.StartsWith(KubernetesObject.UnknownField, StringComparison.Ordinal))
            .ToList();
        Remove(fields, unknown);
        return unknown.Count + fields.Sum(field => RemoveUnknown(field.Value));
    }

    static void Remove(JsonObject from, IEnumerable<string> names)
    {
        foreach (var name in names)
            from.Remove(name);
    }
}
