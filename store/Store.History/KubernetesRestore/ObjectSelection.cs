using System.Text.Json.Nodes;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>The options of `store restore` that select Kubernetes objects.</summary>
sealed record ObjectFilter(KeySelection Keys, string? Namespace, bool OnlyDeleted, bool Children)
{
    /// <summary>
    /// Returns whether an object matches the namespace filter. A Namespace object matches its own name.
    /// </summary>
    public bool Includes(JsonObject resource) =>
        Namespace is null
        || Namespace == resource["metadata"].Field(resource.Kind() == "Namespace" ? "name" : "namespace")?.ToString();

    /// <summary>
    /// Returns whether a key such as /registry/secrets/NAMESPACE/name matches the namespace filter. This overload is
    /// for values that cannot be decoded.
    /// </summary>
    public bool Includes(string key) => Namespace is null || (key.Split('/') is [.., var name, _] && name == Namespace);
}

/// <summary>Decides which objects to restore, and counts the omitted objects by reason.</summary>
sealed class ObjectSelection(ObjectFilter filter)
{
    public List<RestoredObject> Objects { get; } = [];

    /// <summary>
    /// The objects of unknown kinds. They are omitted because only their metadata could be decoded, so their manifests
    /// would be incomplete.
    /// </summary>
    public List<RestoredObject> UnknownKindObjects { get; } = [];

    /// <summary>The number of objects that are omitted because their controllers recreate them.</summary>
    public int Children { get; private set; }

    /// <summary>The number of finished Jobs, which are omitted because they would run again.</summary>
    public int FinishedJobs { get; private set; }

    /// <summary>Adds an object to the selection, or counts it as omitted.</summary>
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
        else if (
            !IsEphemeral(resource) && !(state == ObjectState.Deleted && VolumeBindings.HasDeleteReclaimPolicy(resource))
        )
            (KubernetesObject.IsOfUnknownKind(resource) ? UnknownKindObjects : Objects).Add(
                new(change.Key.ToStringUtf8(), resource, state)
                {
                    IsStoredAsJson = change.After.Value.Span is [(byte)'{', ..],
                }
            );
    }

    public static bool IsTerminating(JsonObject resource) =>
        resource["metadata"].Field("deletionTimestamp") is not null;

    /// <summary>Compares two objects, ignoring the fields that kubectl apply would not change.</summary>
    static bool IsSame(JsonObject one, JsonObject other)
    {
        (one, other) = ((JsonObject)one.DeepClone(), (JsonObject)other.DeepClone());
        ServerManagedFields.Remove(one);
        ServerManagedFields.Remove(other);
        return JsonNode.DeepEquals(one, other);
    }

    /// <summary>
    /// Returns whether a controller recreates the object. A PVC qualifies only if it belongs to a generic ephemeral
    /// volume, because no controller can recreate the data of a PVC.
    /// </summary>
    static bool IsChild(JsonObject resource) =>
        resource["metadata"].Field("ownerReferences") is JsonArray owners
        && owners.Any(owner =>
            owner.Field("controller")?.ToString() == "true"
            && (resource.Kind() != "PersistentVolumeClaim" || owner.Field("kind")?.ToString() == "Pod")
        );

    /// <summary>
    /// Returns whether the object only records a past allocation, such as the node of a volume or the IP address of a
    /// Service.
    /// </summary>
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
