using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Rebinds restored PersistentVolumeClaims. A volume is bound to the UID of its PVC, and a restored PVC gets a new UID.
/// Users can name any volume in a PVC, so only the volume's own claimRef proves that it belonged to the PVC.
/// </summary>
static class VolumeBindings
{
    public const string Volumes = "persistentvolumes",
        Claims = "persistentvolumeclaims";

    static readonly ApiType VolumeType = new("v1", Volumes, "PersistentVolume", IsNamespaced: false),
        ClaimType = new("v1", Claims, "PersistentVolumeClaim", IsNamespaced: true);

    /// <summary>
    /// Returns whether the object is a PVC that will exist. An interrupted restore may have created it.
    /// </summary>
    public static bool IsClaim(PlannedObject planned) =>
        planned is { Key.Resource.Directory: Claims, Action: <= ObjectAction.Exists };

    /// <summary>
    /// Derives the UID and the volume name of a PVC from its bound volume, for use in place of an encrypted PVC.
    /// </summary>
    public static (string? Namespace, string? Name, JsonObject Claim)? ClaimOf(JsonObject volume) =>
        volume.Text("status", "phase") == "Bound" && volume.At("spec", "claimRef") is { } reference
            ? (
                reference.Text("namespace"),
                reference.Text("name"),
                new JsonObject
                {
                    ["apiVersion"] = ClaimType.ApiVersion,
                    ["kind"] = ClaimType.Kind,
                    ["metadata"] = new JsonObject { ["uid"] = reference.Text("uid") },
                    ["spec"] = new JsonObject { ["volumeName"] = volume.Text("metadata", "name") },
                }
            )
            : null;

    public static bool WasBoundTo(JsonNode? volume, JsonNode claim) =>
        volume.Text("spec", "claimRef", "uid") is { } uid && uid == claim.Text("metadata", "uid");

    /// <summary>Returns the steps that replace those of a PVC and its volume in the plan.</summary>
    /// <param name="stored">The volume's current value, or <c>null</c> if it does not exist.</param>
    /// <param name="revision">The revision to restore to.</param>
    public static IEnumerable<PlannedObject> Plan(
        PlannedObject claim,
        KubernetesKey key,
        ByteString? stored,
        long revision
    )
    {
        var volume = stored is null ? null : KubernetesObject.Read(stored);
        var old = KubernetesObject.Read(claim.Restored!)!;
        var current = claim.Current is { } now ? KubernetesObject.Read(now) : null;
        var isCreated = claim.IsCreation;
        if (stored is not null && volume is null)
            return isCreated
                ? [Note(claim, $"volume {key.Name} cannot be read") with { Action = ObjectAction.Unrestorable }]
                : [];
        // The driver deletes a volume as soon as its PVC is gone, unless the policy is Retain.
        var isRetained = volume.Text("spec", "persistentVolumeReclaimPolicy") == "Retain";
        var isOwn = WasBoundTo(volume, old);
        var isLost =
            volume is null || volume.IsTerminating() || (isOwn && !isRetained && !WasBoundTo(volume, current ?? []));
        var isWaiting = current.Text("spec", "volumeName") == key.Name && !WasBoundTo(volume, current!);
        if (isOwn && !isLost && (isCreated || isWaiting))
        {
            string[] notes = isRetained ? [] : ["its reclaim policy is first set to Retain, which keeps the data"];
            return
            [
                new(key, ObjectAction.Rebind, [$"to PVC {claim.Key.Namespace}/{claim.Key.Name}", .. notes])
                {
                    Current = stored,
                    Claim = claim.Key,
                },
            ];
        }
        if (!isCreated && current is not null && current.Text("spec", "volumeName") != key.Name)
            return
            [
                isOwn && !isLost ? Displaced(claim, key, revision) : Note(claim, $"it no longer has volume {key.Name}"),
            ];
        if (!isCreated || (!isLost && IsAvailable(volume, claim.Key)))
            return [];
        // With the volume's name, the PVC would stay pending forever.
        var state = isLost ? "was deleted" : "belongs to another PVC";
        return [Note(claim, $"volume {key.Name} {state}; the PVC gets an empty volume") with { DropsVolume = true }];
    }

    public static PlannedObject Note(PlannedObject planned, string note) =>
        planned with
        {
            Notes = [.. planned.Notes, note],
        };

    /// <summary>Keeps the volume of a terminating PVC from being deleted with it.</summary>
    public static Task<ApiResponse> RetainAsync(ApiServer server, PlannedObject step, CancellationToken cancellation) =>
        PatchAsync(server, step, new() { ["persistentVolumeReclaimPolicy"] = "Retain" }, cancellation);

    /// <summary>Points the volume to the restored PVC. Returns the reason for a failure, or <c>null</c>.</summary>
    public static async Task<string?> RebindAsync(ApiServer server, PlannedObject step, CancellationToken cancellation)
    {
        var claim = await server.GetAsync(ClaimType.ObjectPath(step.Claim!.Namespace, step.Claim.Name), cancellation);
        if (!claim.IsSuccess || claim.Body.IsTerminating() || claim.Body.Text("spec", "volumeName") != step.Key.Name)
            return "its PVC was not restored";
        var reference = new JsonObject { ["uid"] = claim.Body.Text("metadata", "uid"), ["resourceVersion"] = null };
        var response = await PatchAsync(server, step, new() { ["claimRef"] = reference }, cancellation);
        return !response.IsSuccess ? response.Message
            : response.Body.IsTerminating() ? "it is being deleted"
            : response.Body.Text("spec", "claimRef", "uid") != reference.Text("uid") ? "it now belongs to another PVC"
            : null;
    }

    /// <summary>Patches the volume's spec, provided that it is still bound as it was in the plan.</summary>
    static async Task<ApiResponse> PatchAsync(
        ApiServer server,
        PlannedObject step,
        JsonObject spec,
        CancellationToken cancellation
    )
    {
        var uid = KubernetesObject.Read(step.Current!).Text("spec", "claimRef", "uid");
        return await Retries.UpdateAsync(
            server,
            VolumeType.ObjectPath(namespaceName: null, step.Key.Name),
            live =>
                live.Text("spec", "claimRef", "uid") != uid
                    ? null
                    : Retries.Patch(
                        VolumeType.ObjectPath(null, step.Key.Name),
                        live,
                        new() { ["spec"] = spec.DeepClone() }
                    ),
            cancellation
        );
    }

    static bool IsAvailable(JsonNode? volume, KubernetesKey claim) =>
        volume.At("spec", "claimRef") is not { } reference
        || (reference.Text("namespace"), reference.Text("name"), reference.Text("uid"))
            == (claim.Namespace, claim.Name, null);

    static PlannedObject Displaced(PlannedObject claim, KubernetesKey volume, long revision) =>
        claim with
        {
            Action = ObjectAction.Unrestorable,
            Notes =
            [
                $"a new PVC has its name, and volume {volume.Name} is unused; stop the pods of the new PVC, save any"
                    + $" data that you need from it, delete it, and restore with --at {revision}",
            ],
        };
}
