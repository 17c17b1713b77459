using System.Buffers;
using System.Text.Json.Nodes;
using Grpc.Core;
using Store.Agent;
using Store.History.Connections;
using Store.History.Kubernetes;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Rebinds restored PersistentVolumeClaims. A volume is bound to the UID of its PVC, and a restored PVC gets a new UID.
/// </summary>
sealed class VolumeBindings(HistoryConnection connection, IEnumerable<RestoredObject> objects)
{
    const string Prefix = "/registry/persistentvolumes/";

    static readonly SearchValues<char> NameCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789.-");

    /// <summary>
    /// The names of the PersistentVolumes that are also being restored. Each of these volumes binds to the restored PVC
    /// named in its claimRef.
    /// </summary>
    readonly HashSet<string?> restoredVolumes =
    [
        .. objects
            .Where(restored => restored.State == ObjectState.Deleted && restored.Resource.Kind() == "PersistentVolume")
            .Select(restored => restored.Name),
    ];

    enum VolumeState
    {
        Unknown,
        Missing,
        Free,
        Released,
        BoundElsewhere,
    }

    /// <summary>
    /// Prepares a restored PVC for binding. If its volume is unavailable, the volume name is removed, because the PVC
    /// would otherwise stay pending forever.
    /// </summary>
    /// <returns>The lines to report.</returns>
    public async Task<IReadOnlyList<string>> PrepareAsync(RestoredObject restored)
    {
        var resource = restored.Resource;
        if (
            restored.State != ObjectState.Deleted
            || resource.Kind() != "PersistentVolumeClaim"
            || resource["spec"] is not JsonObject spec
            || spec["volumeName"]?.ToString() is not { } name
            || restoredVolumes.Contains(name)
        )
            return [];
        var metadata = resource["metadata"];
        var state = await StateAsync(name, metadata);
        if (state == VolumeState.Free)
            return [];
        var volume = $"Volume {name} of PVC {metadata.Field("namespace")}/{metadata.Field("name")}";
        if (state is VolumeState.Released or VolumeState.Unknown)
            return
            [
                $"{volume} {(state == VolumeState.Released ? "is" : "may be")} still reserved for the deleted PVC. To"
                    + $" let it bind to the restored PVC, run:",
                $"kubectl patch pv {name} --type json -p '[{{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"}}]'",
            ];
        spec.Remove("volumeName");
        return
        [
            $"{volume} {(state == VolumeState.Missing ? "no longer exists" : "is bound to another PVC")}. The restored"
                + $" PVC gets a new volume without the data.",
        ];
    }

    /// <summary>
    /// Returns whether the object is a dynamically provisioned PersistentVolume with the Delete reclaim policy. The
    /// storage driver deletes the disk of such a volume before it deletes the PersistentVolume object. If the object
    /// were restored, a PVC would bind to a volume without a disk, and no pod that uses the PVC could start.
    /// </summary>
    public static bool HasDeleteReclaimPolicy(JsonObject resource) =>
        resource.Kind() == "PersistentVolume"
        && resource["spec"].Field("persistentVolumeReclaimPolicy")?.ToString() == "Delete"
        && resource["metadata"].Field("annotations").Field("pv.kubernetes.io/provisioned-by") is not null;

    /// <summary>
    /// Returns instructions for keeping the data of a terminating PVC. The data is deleted with the PVC unless the
    /// volume's reclaim policy is Retain.
    /// </summary>
    public static IReadOnlyList<string> RetainInstructions(JsonObject resource) =>
        resource.Kind() == "PersistentVolumeClaim"
        && resource["spec"].Field("volumeName")?.ToString() is { } name
        && IsObjectName(name)
            ?
            [
                $"PVC {resource["metadata"].Field("namespace")}/{resource["metadata"].Field("name")} is terminating. To"
                    + $" keep its data, run this command before the PVC is deleted:",
                $"kubectl patch pv {name} -p '{{\"spec\":{{\"persistentVolumeReclaimPolicy\":\"Retain\"}}}}'",
            ]
            : [];

    async Task<VolumeState> StateAsync(string name, JsonNode? claim)
    {
        // Validate the name, because users control it and it becomes part of a shell command.
        if (!IsObjectName(name))
            return VolumeState.Missing;
        try
        {
            var volume = await ObjectLookup.ReadAsync(connection, Prefix + name, null);
            if (!volume.Exists || volume.Resource.Field("metadata").Field("deletionTimestamp") is not null)
                return VolumeState.Missing;
            if (volume.Resource is null)
                return VolumeState.Unknown;
            var claimRef = volume.Resource["spec"].Field("claimRef");
            return claimRef is null ? VolumeState.Free
                : !FieldEquals(claimRef, claim, "namespace") || !FieldEquals(claimRef, claim, "name")
                    ? VolumeState.BoundElsewhere
                : claimRef.Field("uid") is null ? VolumeState.Free
                : VolumeState.Released;
        }
        catch (Exception exception) when (exception is BackupException or RpcException)
        {
            // A user who can read PVCs may not have permission to read PersistentVolumes.
            return VolumeState.Unknown;
        }
    }

    static bool FieldEquals(JsonNode one, JsonNode? other, string field) =>
        one.Field(field)?.ToString() == other.Field(field)?.ToString();

    static bool IsObjectName(string text) =>
        text.Length > 0 && char.IsAsciiLetterOrDigit(text[0]) && !text.AsSpan().ContainsAnyExcept(NameCharacters);
}
