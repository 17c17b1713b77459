using System.Buffers;
using System.Text.Json.Nodes;
using Grpc.Core;
using Store.Agent;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>The volumes of claims that are put back. A volume is bound to the uid of its claim, and a claim that comes
/// back has another one.</summary>
sealed class VolumeBindings(HistoryQuestion asked)
{
    const string Folder = "/registry/persistentvolumes/";

    static readonly SearchValues<char> OfNames = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789.-");

    readonly HashSet<JsonObject> deletedClaims = [];

    /// <summary>These are put back, too, for the claim of the same name.</summary>
    readonly HashSet<string> deletedVolumes = new(StringComparer.Ordinal);

    enum VolumeState
    {
        Unknown,
        Gone,
        Free,
        Waits,
        Taken,
    }

    public void Add(Change change, JsonObject found)
    {
        if (change.Kind != ChangeKind.Created)
            return;
        if (found["kind"]!.ToString() == "PersistentVolumeClaim")
            deletedClaims.Add(found);
        else if (found["kind"]!.ToString() == "PersistentVolume" && found["metadata"].Field("name") is { } name)
            deletedVolumes.Add(name.ToString());
    }

    /// <summary>A claim that names a volume which it cannot have would wait forever.</summary>
    /// <returns>What to tell about it, line by line.</returns>
    public async Task<IReadOnlyList<string>> PrepareAsync(JsonObject found)
    {
        if (
            !deletedClaims.Contains(found)
            || found["spec"] is not JsonObject spec
            || spec["volumeName"]?.ToString() is not { } name
            || deletedVolumes.Contains(name)
        )
            return [];
        var metadata = found["metadata"];
        var state = await StateAsync(name, metadata);
        if (state == VolumeState.Free)
            return [];
        var volume = $"Volume {name} of claim {metadata.Field("namespace")}/{metadata.Field("name")}";
        if (state is VolumeState.Waits or VolumeState.Unknown)
            return
            [
                $"{volume} {(state == VolumeState.Waits ? "waits" : "may wait")} for the claim of then. Let it"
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
    public static bool WentWithItsDisk(JsonObject found) =>
        found["kind"]!.ToString() == "PersistentVolume"
        && found["spec"].Field("persistentVolumeReclaimPolicy")?.ToString() == "Delete"
        && found["metadata"].Field("annotations").Field("pv.kubernetes.io/provisioned-by") is not null;

    /// <summary>The data of a claim that is being deleted goes with it, unless its volume says otherwise.</summary>
    public static IReadOnlyList<string> WaysToKeep(JsonObject found) =>
        found["kind"]!.ToString() == "PersistentVolumeClaim"
        && found["spec"].Field("volumeName")?.ToString() is { } name
        && IsObjectName(name)
            ?
            [
                $"Claim {found["metadata"].Field("namespace")}/{found["metadata"].Field("name")} is being deleted. Keep"
                    + " its data before it is gone:",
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
            var volume = await StoredObject.ReadAsync(asked, Folder + name, null);
            if (!volume.IsThere || volume.Content.Field("metadata").Field("deletionTimestamp") is not null)
                return VolumeState.Gone;
            if (volume.Content is null)
                return VolumeState.Unknown;
            var taker = volume.Content["spec"].Field("claimRef");
            return taker is null ? VolumeState.Free
                : !Same(taker, claim, "namespace") || !Same(taker, claim, "name") ? VolumeState.Taken
                : taker.Field("uid") is null ? VolumeState.Free
                : VolumeState.Waits;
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
        text.Length > 0 && char.IsAsciiLetterOrDigit(text[0]) && !text.AsSpan().ContainsAnyExcept(OfNames);
}
