using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol.Etcdserverpb;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Cancels the deletion of a PersistentVolume or PVC that is in use. Kubernetes postpones such a deletion for as long
/// as the use lasts, so the object cannot be created again. Its API cannot remove a deletionTimestamp either, which
/// makes this the only change that a restore writes to the store.
/// </summary>
sealed class PendingDeletions(IObjectStorage connection, ApiServer server, CancellationToken cancellation)
{
    const string Changed = "it has changed since the plan was computed";

    /// <summary>
    /// Returns whether Kubernetes still protects the earlier object, so that its cleanup has not begun.
    /// </summary>
    /// <param name="old">The earlier version, or <c>null</c> if it is encrypted.</param>
    public static bool CanCancel(KubernetesKey key, JsonObject? old, JsonObject? live) =>
        key.Resource.Directory is VolumeBindings.Volumes or VolumeBindings.Claims
        && live.IsTerminating()
        && (old is null || old.Text("metadata", "uid") == live.Text("metadata", "uid"))
        && live.Text("status", "phase") == "Bound"
        && Finalizers(live).Any(name => name is "kubernetes.io/pv-protection" or "kubernetes.io/pvc-protection");

    /// <summary>Returns the reason for a failure, or <c>null</c>.</summary>
    /// <param name="stored">The earlier version as it was stored.</param>
    public async Task<string?> CancelAsync(EarlierObject old, ByteString stored, string? user)
    {
        // An update that changes nothing puts the request through authorization and admission.
        var live = await server.SendAsync(
            new(
                HttpMethod.Patch,
                $"{old.Path}?dryRun=All",
                "{}"u8.ToArray(),
                ApiServer.MergePatch,
                old.Key.Namespace is null ? null : user
            ),
            cancellation
        );
        if (!live.IsSuccess)
            return live.Message;
        var current = await new ObjectHistory(connection, cancellation).CurrentAsync(old.Key);
        if (
            $"{current?.ModRevision}" != live.Body.Text("metadata", "resourceVersion")
            || !CanCancel(old.Key, old.Resource, live.Body as JsonObject)
        )
            return Changed;
        // Only the API server can encrypt, so the earlier ciphertext must do for an encrypted object.
        var value = WithoutDeletion(current!.Value, old.Resource)
            ?? (JsonNode.DeepEquals(old.Resource["spec"], live.Body.Field("spec")) ? stored : null);
        if (value is null)
            return "it is encrypted, and its spec has changed since that revision; select a later point in time";
        var request = new TxnRequest
        {
            Compare = { TemporaryWrites.HasRevision(current.Key, current.ModRevision) },
            Success = { TemporaryWrites.Put(current.Key, value) },
        };
        var writable = await connection.ForWritesAsync();
        return (await writable.TxnAsync(request)).Succeeded ? null : Changed;
    }

    /// <summary>
    /// Keeps later changes, such as a reclaim policy that was set to Retain to protect the data. Returns <c>null</c> if
    /// the value is encrypted.
    /// </summary>
    internal static ByteString? WithoutDeletion(ByteString current, JsonObject old)
    {
        if (
            KubernetesObject.ReadLossless(current).Resource is not { } live
            || live["metadata"] is not JsonObject metadata
        )
            return null;
        metadata.Remove("deletionTimestamp");
        metadata.Remove("deletionGracePeriodSeconds");
        metadata["finalizers"] = new JsonArray([
            .. Finalizers(old).Union(Finalizers(live)).Select(name => JsonValue.Create(name)),
        ]);
        return ByteString.CopyFrom(
            current.Span.StartsWith(KubernetesKey.ProtobufMagic)
                ? KubernetesEncoder.Encode(live)
                : KubernetesObject.ToUtf8(live)
        );
    }

    static IEnumerable<string> Finalizers(JsonNode? resource) =>
        resource.Items("metadata", "finalizers").Select(name => $"{name}");
}
