using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Decides which objects are not restored. An owner is not a sufficient reason: an operator recreates its Secret,
/// but not the password in it.
/// </summary>
static class OmittedObjects
{
    const string AutomanagedLabel = "kube-aggregator.kubernetes.io/automanaged";

    /// <summary>
    /// Returns whether Kubernetes recreates the object, or it only records a past event or allocation.
    /// </summary>
    public static bool IsRuntimeState(KubernetesKey key, ByteString value) =>
        IsRuntimeState(key, value, KubernetesObject.Read(value));

    /// <inheritdoc cref="IsRuntimeState(KubernetesKey, ByteString)"/>
    /// <param name="resource">The decoded value, or <c>null</c> if it cannot be decoded.</param>
    public static bool IsRuntimeState(KubernetesKey key, ByteString value, JsonObject? resource) =>
        key.Resource.Directory switch
        {
            _ when key.Resource.IsRecord => true,
            "configmaps" when key.Name == "kube-root-ca.crt" => true,
            // Users also create these, so the plan must list those that it cannot read.
            "pods" or "services/endpoints" when KubernetesObject.IsEncrypted(value) => false,
            _ => resource is not null ? IsRecreated(key, resource) : key.Resource.IsEphemeral,
        };

    /// <summary>Extends <see cref="ReasonToSkip"/> with the reasons that only the history shows.</summary>
    public static async Task<string?> ReasonToSkipAsync(
        ObjectHistory history,
        KubernetesKey key,
        JsonObject resource,
        long revision
    ) =>
        ReasonToSkip(key, resource)
        ?? await ReasonFromLaterVersionsAsync(history, key, resource, revision)
        ?? await ReasonFromOwnersAsync(history, key, resource, revision);

    /// <summary>Returns a reason to skip an object if all of its owners are pods that are not restored.</summary>
    public static async Task<string?> ReasonFromOwnersAsync(
        ObjectHistory history,
        KubernetesKey key,
        JsonObject resource,
        long revision
    )
    {
        var owners = resource.Items("metadata", "ownerReferences").ToList();
        if (owners is [] || key.Namespace is null || ObjectUndoOrder.IsRestriction(key) || !owners.TrueForAll(IsPod))
            return null;
        foreach (var owner in owners)
        {
            var pod = key with { Resource = KubernetesResource.BuiltIn["pods"], Name = owner.Text("name") ?? "" };
            if (await history.AtAsync(pod, revision) is not { } value)
                return null;
            if (
                KubernetesObject.Read(value) is { } old
                && ReasonToSkip(pod, old) is null
                && await ReasonFromLaterVersionsAsync(history, pod, old, revision) is null
            )
                return null;
        }
        return $"it belongs to {ObjectText.Reference(owners[0])}, which is not restored";
    }

    /// <summary>Returns the reason why restoring a deleted object would do harm, or <c>null</c>.</summary>
    public static string? ReasonToSkip(KubernetesKey key, JsonObject resource) =>
        key.Resource.Directory switch
        {
            _ when IsRecreated(key, resource) => "its controller recreates it",
            _ when HasFinished(key, resource) => "it had finished and would run again",
            // The driver deletes the disk before the object. A PVC would bind to a volume that no pod can mount.
            "persistentvolumes"
                when resource.Text("spec", "persistentVolumeReclaimPolicy") == "Delete"
                    && resource.At("metadata", "annotations", "pv.kubernetes.io/provisioned-by") is not null =>
                "its disk was deleted with it",
            _ => null,
        };

    static bool IsRecreated(KubernetesKey key, JsonObject resource) =>
        key.Resource.Directory switch
        {
            "controllerrevisions" or "endpointslices" or "jobs" or "pods" or "replicasets" => resource
                .Items("metadata", "ownerReferences")
                .Any(owner => owner.Text("controller") == "true"),
            // Endpoints have no owner. Those of a Service without a selector are written by users.
            "services/endpoints" => resource
                .Items("metadata", "managedFields")
                .All(entry => entry.Text("manager") is "kube-controller-manager" or "kube-apiserver"),
            KubernetesResource.ApiServices => resource.Text("metadata", "labels", AutomanagedLabel) is not null,
            _ => false,
        };

    static async Task<string?> ReasonFromLaterVersionsAsync(
        ObjectHistory history,
        KubernetesKey key,
        JsonObject old,
        long revision
    ) =>
        key.Resource.Directory is not ("jobs" or "pods") ? null
        : await FinishedLaterAsync(history, key, old, revision) ? "it finished later and would run again"
        : history.Gap is not null ? "it may have finished in the gap of the history, and would then run again"
        : null;

    /// <summary>Ignores work that ended only because it or its namespace was being deleted.</summary>
    static async Task<bool> FinishedLaterAsync(ObjectHistory history, KubernetesKey key, JsonObject old, long revision)
    {
        var finished = await history
            .SinceAsync(key, revision)
            .LastOrDefaultAsync(version =>
                KubernetesObject.Read(version.Value) is { } later
                && later.Text("metadata", "uid") == old.Text("metadata", "uid")
                && !later.IsTerminating()
                && HasFinished(key, later)
            );
        return finished is not null
            && !ObjectHistory.IsTerminating(
                await history.AtAsync(ObjectHistory.ClusterKey(key, "namespaces", key.Namespace!), finished.ModRevision)
            );
    }

    static bool HasFinished(KubernetesKey key, JsonObject resource) =>
        key.Resource.Directory switch
        {
            "jobs" => resource.Items("status", "conditions").Any(IsFinished),
            "pods" => resource.Text("status", "phase") is "Succeeded" or "Failed",
            _ => false,
        };

    static bool IsPod(JsonNode owner) => owner.Text("apiVersion") == "v1" && owner.Text("kind") == "Pod";

    static bool IsFinished(JsonNode condition) =>
        condition.Text("type") is "Complete" or "Failed" && condition.Text("status") == "True";
}
