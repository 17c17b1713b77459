using System.Text.Json.Nodes;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>Removes the fields that would make Kubernetes reject a restored object, or delete it again.</summary>
static class ServerManagedFields
{
    /// <summary>The API server gives these anew. The owners of then are known by their uids: the garbage collector
    /// deletes what names one that is gone.</summary>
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

    /// <summary>With these a claim counts as bound already, and is given up as lost.</summary>
    static readonly string[] BindingAnnotations =
    [
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
    ];

    /// <summary>Kubernetes gives a Job a selector and labels by its uid, and refuses those of another one.</summary>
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
        // So that it waits for the claim of that name. One that names a uid which is gone is given back, and its data
        // may be deleted.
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
        // Kubernetes deletes the token of a ServiceAccount that is gone, and fills in one for the account of now.
        if (kind == "Secret" && resource["type"]?.ToString() == "kubernetes.io/service-account-token")
        {
            (resource["metadata"].Field("annotations") as JsonObject)?.Remove("kubernetes.io/service-account.uid");
            resource.Remove("data");
        }
    }

    /// <summary>kubectl would refuse the whole object for them.</summary>
    /// <returns>How many there were.</returns>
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
