using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.History.Kubernetes;
using Store.State;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Decides which objects are not restored. An owner is not a sufficient reason: an operator recreates its Secret,
/// but not the password in it.
/// </summary>
static class OmittedObjects
{
    /// <summary>
    /// Returns whether Kubernetes recreates the object, or it only records a past event or allocation.
    /// </summary>
    public static bool IsRuntimeState(KubernetesKey key, ByteString value) =>
        key.Resource.Directory switch
        {
            "certificatesigningrequests"
            or "csinodes"
            or "csistoragecapacities"
            or "events"
            or "ipaddresses"
            or "leasecandidates"
            or "leases"
            or "masterleases"
            or "peerserverleases"
            or "podcertificaterequests"
            or "ranges"
            or "resourceslices"
            or "storageversions"
            or "volumeattachments" => true,
            "configmaps" when key.Name == "kube-root-ca.crt" => true,
            _ => KubernetesObject.Read(value) is { } resource ? IsRecreated(key, resource) : key.Resource.IsEphemeral,
        };

    /// <summary>Returns the reason why restoring a deleted object would do harm, or <c>null</c>.</summary>
    public static string? ReasonToSkip(KubernetesKey key, JsonObject resource) =>
        key.Resource.Directory switch
        {
            _ when IsRecreated(key, resource) => "its controller recreates it",
            "jobs" when resource.Items("status", "conditions").Any(IsFinished) => "it had finished and would run again",
            "pods" when resource.Text("status", "phase") is "Succeeded" or "Failed" =>
                "it had finished and would run again",
            // The driver deletes the disk before the object. A PVC would bind to a volume that no pod can mount.
            "persistentvolumes"
                when resource.Text("spec", "persistentVolumeReclaimPolicy") == "Delete"
                    && resource.At("metadata", "annotations", "pv.kubernetes.io/provisioned-by") is not null =>
                "its disk was deleted with it",
            _ => null,
        };

    static bool IsRecreated(KubernetesKey key, JsonObject resource)
    {
        var owners = resource.Items("metadata", "ownerReferences").ToList();
        return owners.Exists(owner => owner.Text("apiVersion") == "v1" && owner.Text("kind") == "Pod")
            || key.Resource.Directory switch
            {
                "controllerrevisions" or "endpointslices" or "jobs" or "pods" or "replicasets" => owners.Exists(owner =>
                    owner.Text("controller") == "true"
                ),
                // Endpoints have no owner. Those of a Service without a selector are written by users.
                "services/endpoints" => resource
                    .Items("metadata", "managedFields")
                    .All(entry => entry.Text("manager") is "kube-controller-manager" or "kube-apiserver"),
                _ => false,
            };
    }

    static bool IsFinished(JsonNode condition) =>
        condition.Text("type") is "Complete" or "Failed" && condition.Text("status") == "True";
}
