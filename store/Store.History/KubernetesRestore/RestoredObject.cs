using System.Text.Json.Nodes;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>The current state of an object that is being restored.</summary>
enum ObjectState
{
    Deleted,
    Changed,

    /// <summary>
    /// The object has a deletionTimestamp, so any changes that are applied now will be deleted with it.
    /// </summary>
    Terminating,
}

/// <summary>A Kubernetes object as it was at the restored revision.</summary>
sealed class RestoredObject(string key, JsonObject resource, ObjectState state)
{
    public string Key => key;

    public JsonObject Resource => resource;

    public ObjectState State => state;

    /// <summary>
    /// Whether the object is stored as JSON. The API server stores custom resources as JSON and most built-in kinds as
    /// protobuf.
    /// </summary>
    public bool IsStoredAsJson { get; init; }

    /// <summary>
    /// The CRD that defines this custom resource after the restore. It is set by <see cref="RequiredCrds"/>.
    /// </summary>
    public JsonObject? Crd { get; set; }

    public string? Name => resource["metadata"].Field("name")?.ToString();

    public string Title => $"{resource.Kind()} {Name}";
}
