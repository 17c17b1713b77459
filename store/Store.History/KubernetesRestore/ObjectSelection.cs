using System.Text.Json.Nodes;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>The options of `store restore` that select Kubernetes objects.</summary>
sealed record ObjectFilter(KeySelection Keys, string? Namespace, bool OnlyDeleted, bool Children)
{
    /// <summary>A namespace counts as being in itself.</summary>
    public bool Includes(JsonObject resource) =>
        Namespace is null
        || Namespace == resource["metadata"].Field(resource.Kind() == "Namespace" ? "name" : "namespace")?.ToString();

    /// <summary>For a value that cannot be decoded, whose key is like /registry/secrets/NAMESPACE/name.</summary>
    public bool Includes(string key) => Namespace is null || (key.Split('/') is [.., var name, _] && name == Namespace);
}

/// <summary>Decides which objects to restore, and counts the omitted ones by reason.</summary>
sealed class ObjectSelection(ObjectFilter filter)
{
    public List<RestoredObject> Objects { get; } = [];

    /// <summary>Only their metadata could be decoded, and kubectl would apply just that.</summary>
    public List<RestoredObject> OfUnknownKind { get; } = [];

    /// <summary>Objects that their controller recreates.</summary>
    public int Children { get; private set; }

    /// <summary>Restored, they would run again.</summary>
    public int FinishedJobs { get; private set; }

    /// <param name="resource">The version to restore.</param>
    public void Add(Change change, JsonObject resource)
    {
        var current = change.Before is null ? null : KubernetesObject.Read(change.Before.Value);
        var state =
            change.Kind == ChangeKind.Created ? ObjectState.Deleted
            : current is not null && IsTerminating(current) ? ObjectState.Terminating
            : ObjectState.Changed;
        if (state == ObjectState.Changed && (filter.OnlyDeleted || (current is not null && IsSame(current, resource))))
            return;
        if (!filter.Children && !filter.Keys.IsSingleKey && IsChild(resource))
            Children++;
        else if (IsFinishedJob(resource))
            FinishedJobs++;
        else if (!IsEphemeral(resource) && !(state == ObjectState.Deleted && VolumeBindings.DeletesItsDisk(resource)))
            (KubernetesObject.IsOfUnknownKind(resource) ? OfUnknownKind : Objects).Add(
                new(change.Key.ToStringUtf8(), resource, state)
                {
                    IsStoredAsJson = change.After.Value.Span is [(byte)'{', ..],
                }
            );
    }

    public static bool IsTerminating(JsonObject resource) =>
        resource["metadata"].Field("deletionTimestamp") is not null;

    /// <summary>Ignores the fields that kubectl apply would not change either.</summary>
    static bool IsSame(JsonObject one, JsonObject other)
    {
        (one, other) = ((JsonObject)one.DeepClone(), (JsonObject)other.DeepClone());
        ServerManagedFields.Remove(one);
        ServerManagedFields.Remove(other);
        return JsonNode.DeepEquals(one, other);
    }

    /// <summary>No controller recreates the data of a PVC, so only those of generic ephemeral volumes count.</summary>
    static bool IsChild(JsonObject resource) =>
        resource["metadata"].Field("ownerReferences") is JsonArray owners
        && owners.Any(owner =>
            owner.Field("controller")?.ToString() == "true"
            && (resource.Kind() != "PersistentVolumeClaim" || owner.Field("kind")?.ToString() == "Pod")
        );

    /// <summary>These record past allocations: the node of a volume, and the address of a Service.</summary>
    static bool IsEphemeral(JsonObject resource) =>
        resource.Kind() == "VolumeAttachment"
        || (
            resource.Kind() == "IPAddress"
            && resource["apiVersion"]!.ToString().StartsWith("networking.k8s.io/", StringComparison.Ordinal)
        );

    static bool IsFinishedJob(JsonObject resource) =>
        resource.Kind() == "Job"
        && resource["status"].Field("conditions") is JsonArray conditions
        && conditions.Any(condition =>
            condition.Field("type")?.ToString() is "Complete" or "Failed"
            && condition.Field("status")?.ToString() == "True"
        );
}
