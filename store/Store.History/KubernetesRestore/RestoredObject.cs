using System.Text.Json.Nodes;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>The current state of an object that is to be restored.</summary>
enum ObjectState
{
    Deleted,
    Changed,

    /// <summary>It has a deletionTimestamp, so anything that is applied now is deleted with it.</summary>
    Terminating,
}

/// <summary>A Kubernetes object as it was at the restored revision.</summary>
sealed class RestoredObject(string key, JsonObject resource, ObjectState state)
{
    public string Key => key;

    public JsonObject Resource => resource;

    public ObjectState State => state;

    /// <summary>The API server stores custom resources as JSON, and most built-in kinds as protobuf.</summary>
    public bool IsStoredAsJson { get; init; }

    /// <summary>The CRD that defines a custom resource after the restore, once <see cref="RequiredCrds"/> has run.
    /// </summary>
    public JsonObject? Crd { get; set; }

    public string? Name => resource["metadata"].Field("name")?.ToString();

    public string Title => $"{resource.Kind()} {Name}";
}
