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

    /// <summary>These are restored too, and bind to the PVC of the same name.</summary>
    readonly HashSet<string?> restoredVolumes =
    [
        .. objects
            .Where(restored => restored.State == ObjectState.Deleted && restored.Resource.Kind() == "PersistentVolume")
            .Select(restored => restored.Name),
    ];

    enum VolumeState
    {
        Unknown,
        Gone,
        Free,
        Released,
        BoundElsewhere,
    }

    /// <summary>Removes the name of a volume that the PVC cannot get, for which it would wait forever.</summary>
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
        var volume = $"Volume {name} of claim {metadata.Field("namespace")}/{metadata.Field("name")}";
        if (state is VolumeState.Released or VolumeState.Unknown)
            return
            [
                $"{volume} {(state == VolumeState.Released ? "waits" : "may wait")} for the claim of then. Let it"
                    + " take this one, too:",
                $"kubectl patch pv {name} --type json -p '[{{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"}}]'",
            ];
        spec.Remove("volumeName");
        return
        [
            $"{volume} {(state == VolumeState.Gone ? "is gone" : "has another claim now")}: this claim gets a"
                + " new one, without the data.",
        ];
    }

    /// <summary>With this policy the driver that made the disk deletes it, and only then the volume. A claim of a
    /// volume without a disk would bind, and no pod could start.</summary>
    public static bool DeletesItsDisk(JsonObject resource) =>
        resource.Kind() == "PersistentVolume"
        && resource["spec"].Field("persistentVolumeReclaimPolicy")?.ToString() == "Delete"
        && resource["metadata"].Field("annotations").Field("pv.kubernetes.io/provisioned-by") is not null;

    /// <summary>The data of a claim that is being deleted goes with it, unless its volume says otherwise.</summary>
    public static IReadOnlyList<string> RetainInstructions(JsonObject resource) =>
        resource.Kind() == "PersistentVolumeClaim"
        && resource["spec"].Field("volumeName")?.ToString() is { } name
        && IsObjectName(name)
            ?
            [
                $"Claim {resource["metadata"].Field("namespace")}/{resource["metadata"].Field("name")} is being"
                    + " deleted. Keep its data before it is gone:",
                $"kubectl patch pv {name} -p '{{\"spec\":{{\"persistentVolumeReclaimPolicy\":\"Retain\"}}}}'",
            ]
            : [];

    async Task<VolumeState> StateAsync(string name, JsonNode? claim)
    {
        // Users may write any text there, and the name becomes part of a command.
        if (!IsObjectName(name))
            return VolumeState.Gone;
        try
        {
            var volume = await ObjectLookup.ReadAsync(connection, Prefix + name, null);
            if (!volume.Exists || volume.Resource.Field("metadata").Field("deletionTimestamp") is not null)
                return VolumeState.Gone;
            if (volume.Resource is null)
                return VolumeState.Unknown;
            var claimRef = volume.Resource["spec"].Field("claimRef");
            return claimRef is null ? VolumeState.Free
                : !Same(claimRef, claim, "namespace") || !Same(claimRef, claim, "name") ? VolumeState.BoundElsewhere
                : claimRef.Field("uid") is null ? VolumeState.Free
                : VolumeState.Released;
        }
        catch (Exception exception) when (exception is BackupException or RpcException)
        {
            // Whoever may read the claims need not be allowed to read the volumes.
            return VolumeState.Unknown;
        }
    }

    static bool Same(JsonNode one, JsonNode? other, string field) =>
        one.Field(field)?.ToString() == other.Field(field)?.ToString();

    static bool IsObjectName(string text) =>
        text.Length > 0 && char.IsAsciiLetterOrDigit(text[0]) && !text.AsSpan().ContainsAnyExcept(NameCharacters);
}
