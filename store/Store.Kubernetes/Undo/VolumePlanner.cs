using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>Connects the PVCs and PersistentVolumes of a plan with their counterparts.</summary>
/// <param name="planned">The plan, which <see cref="BindAsync"/> updates.</param>
/// <param name="addAsync">Adds a missing volume to the plan.</param>
sealed class VolumePlanner(
    ObjectHistory history,
    EncryptedValues encrypted,
    long revision,
    Dictionary<KubernetesKey, PlannedObject> planned,
    Func<ObjectVersions, Task> addAsync
)
{
    /// <summary>The volumes at the restored revision, by the PVC that they name. It is loaded on demand.</summary>
    ILookup<(string? Namespace, string? Name), JsonObject?>? volumes;

    bool HasUnreadableVolumes => volumes?[(null, null)].Contains(null) == true;

    /// <summary>Returns whether the PVC to which a volume was bound still exists, and is not being deleted.</summary>
    public async Task<bool> HasClaimAsync(KubernetesKey key, JsonObject volume)
    {
        if (VolumeBindings.ClaimOf(volume) is not ({ } space, { } name, _))
            return false;
        var claim = new KubernetesKey(key.Prefix, KubernetesResource.BuiltIn[VolumeBindings.Claims], space, name);
        return await ReadableAsync(claim, (await history.CurrentAsync(claim))?.Value) is { } current
            && KubernetesObject.Read(current) is { } live
            && !live.IsTerminating()
            && VolumeBindings.WasBoundTo(volume, live);
    }

    public async Task BindAsync(PlannedObject claim)
    {
        claim = await NoteReleasedAsync(claim);
        if ((KubernetesObject.Read(claim.Restored!) ?? await BoundClaimAsync(claim.Key)) is not { } resource)
        {
            if (HasUnreadableVolumes && claim.IsCreation)
                Reject(
                    claim,
                    "its volume is unknown, because PVCs and volumes are encrypted; set the volume's reclaim"
                        + " policy to Retain, and create the PVC with the volume's name"
                );
            return;
        }
        if (resource.Text("spec", "volumeName") is not { } name || !ApiType.IsPathSegment(name))
            return;
        var key = ObjectHistory.ClusterKey(claim.Key, VolumeBindings.Volumes, name);
        var volume = await ReadableAsync(key, (await history.CurrentAsync(key))?.Value);
        if (
            volume is null
            && !planned.ContainsKey(key)
            && claim.IsCreation
            && await history.AtAsync(key, revision) is { } old
            && VolumeBindings.WasBoundTo(KubernetesObject.Read(old), resource)
        )
            await addAsync(new(key, old, Current: null));
        var action = planned.GetValueOrDefault(key)?.Action;
        if (action == ObjectAction.Cancel && claim.IsCreation)
            Reject(claim, $"the deletion of volume {name} is canceled first; run the command again afterward");
        else if (action is not (ObjectAction.Create or ObjectAction.Cancel))
            await RebindAsync(claim, resource, key, volume);
    }

    async Task RebindAsync(PlannedObject claim, JsonObject resource, KubernetesKey key, ByteString? volume)
    {
        var readable = claim with
        {
            Restored = ByteString.CopyFrom(KubernetesObject.ToUtf8(resource)),
            Current = await ReadableAsync(claim.Key, claim.Current),
        };
        foreach (var step in VolumeBindings.Plan(readable, key, volume, revision))
            planned[step.Key] =
                step.Key == key ? step : step with { Restored = claim.Restored, Current = claim.Current };
    }

    void Reject(PlannedObject claim, string reason) =>
        planned[claim.Key] = claim with { Action = ObjectAction.Unrestorable, Notes = [reason] };

    /// <summary>A StatefulSet replaces a deleted PVC at once, so the latest deletion may be the new one's.</summary>
    async Task<PlannedObject> NoteReleasedAsync(PlannedObject claim) =>
        claim.IsCreation
        && (await VolumesOfAsync(claim.Key)).FirstOrDefault(each => each.Text("status", "phase") == "Released")
            is { } released
            ? planned[claim.Key] = VolumeBindings.Note(
                claim,
                $"volume {released.Text("metadata", "name")} has the data of an earlier PVC of this name, which an"
                    + " earlier --at restores"
            )
            : claim;

    async Task<JsonObject?> BoundClaimAsync(KubernetesKey claim) =>
        (await VolumesOfAsync(claim))
            .Select(volume => VolumeBindings.ClaimOf(volume!)?.Claim)
            .LastOrDefault(bound => bound is not null);

    async Task<IEnumerable<JsonObject?>> VolumesOfAsync(KubernetesKey claim)
    {
        volumes ??= await history
            .AllAtAsync($"{claim.Prefix}{VolumeBindings.Volumes}/", revision)
            .Select(stored => KubernetesObject.Read(stored.Value))
            .ToLookupAsync(volume =>
                (volume.Text("spec", "claimRef", "namespace"), volume.Text("spec", "claimRef", "name"))
            );
        return volumes[(claim.Namespace, claim.Name)];
    }

    /// <summary>Replaces an object's current value with the API server's view of it, if it is encrypted.</summary>
    async Task<ByteString?> ReadableAsync(KubernetesKey key, ByteString? current) =>
        current is not null && KubernetesObject.IsEncrypted(current) && await encrypted.CurrentAsync(key) is { } live
            ? ByteString.CopyFrom(KubernetesObject.ToUtf8(live))
            : current;
}
