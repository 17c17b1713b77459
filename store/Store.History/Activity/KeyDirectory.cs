using Google.Protobuf;
using Store.State.History;

namespace Store.History.Activity;

/// <summary>What the keys of one directory have in common.</summary>
/// <param name="Prefix">
/// The stored form of the API server's prefix. For other keys, it is their top directory within the scanned range.
/// </param>
/// <param name="Resource">The type of the objects, or <c>null</c> if the keys are not Kubernetes objects.</param>
/// <param name="Namespace">Empty for cluster-scoped objects and other keys.</param>
sealed record KeyDirectory(ByteString Prefix, KubernetesResource? Resource, string Namespace)
{
    /// <summary>Whether Kubernetes writes these keys continuously, without any action by a user.</summary>
    public bool IsHeartbeat { get; init; } = Resource is { IsHeartbeat: true };

    public bool UpdatesAreHeartbeats => IsHeartbeat || Resource is { UpdatesAreHeartbeats: true };

    public bool HoldsNamespaces => Resource is { Group: "", Plural: "namespaces" };

    public bool IsHeartbeatAt(in KeyHistory history, int index) =>
        IsHeartbeat || (UpdatesAreHeartbeats && !history.IsDeletion(index) && !history.IsCreation(index));
}
