using System.Text.Json.Nodes;
using Store.Server;

namespace Store;

/// <summary>What ties an object to its time: Kubernetes would refuse it, or delete it again.</summary>
static class ServerManagedFields
{
    /// <summary>The API server gives these anew. The owners of then are known by their uids: the garbage collector
    /// deletes what names one that is gone.</summary>
    static readonly string[] OfMetadata =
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
    static readonly string[] OfAnnotations =
    [
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
    ];

    /// <summary>Kubernetes gives a Job a selector and labels by its uid, and refuses those of another one.</summary>
    static readonly string[] OfJobs =
    [
        "batch.kubernetes.io/controller-uid",
        "batch.kubernetes.io/job-name",
        "controller-uid",
        "job-name",
    ];

    public static void Remove(JsonObject found)
    {
        found.Remove("status");
        if (found["metadata"] is JsonObject metadata)
        {
            Remove(metadata, OfMetadata);
            if (metadata["annotations"] is JsonObject annotations)
            {
                Remove(annotations, OfAnnotations);
                if (annotations.Count == 0)
                    metadata.Remove("annotations");
            }
        }
        RemoveOfKind(found, found["kind"]!.ToString());
    }

    static void RemoveOfKind(JsonObject found, string kind)
    {
        // So that it waits for the claim of that name. One that names a uid which is gone is given back, and its data
        // may be deleted.
        if (kind == "PersistentVolume" && found["spec"].Field("claimRef") is JsonObject claim)
            Remove(claim, ["uid", "resourceVersion"]);
        if (
            kind == "Job"
            && found["spec"] is JsonObject spec
            && spec["manualSelector"]?.ToString() != "true"
            && spec.Remove("selector")
            && spec["template"].Field("metadata").Field("labels") is JsonObject labels
        )
            Remove(labels, OfJobs);
        // Kubernetes deletes the token of a ServiceAccount that is gone, and fills in one for the account of now.
        if (kind == "Secret" && found["type"]?.ToString() == "kubernetes.io/service-account-token")
        {
            (found["metadata"].Field("annotations") as JsonObject)?.Remove("kubernetes.io/service-account.uid");
            found.Remove("data");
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
