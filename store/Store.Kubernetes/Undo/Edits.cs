using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Decides which changes are edits, and which of them a restore can reverse. Controllers update an object right after
/// most edits, and a restore updates its field managers, so the last change is often not the last edit.
/// </summary>
public static class Edits
{
    /// <summary>
    /// Both versions and a copy of each must fit into <see cref="YamlValue.MemoryBytes"/>. Every update of a larger
    /// object counts as an edit.
    /// </summary>
    const int MaxNodes = 20_000;

    /// <summary>Returns <c>false</c> for an update that a restore of the earlier version would leave alone.</summary>
    public static bool IsEdit(Change change) =>
        change is not { Before: { } before, After: { } after }
        || (
            before.Value != after.Value
            && !(
                change.ObjectKey() is { } key
                && Read(before.Value) is { } earlier
                && Read(after.Value) is { } later
                && earlier.IsTerminating() == later.IsTerminating()
                && ServerManagedFields.AreEquivalent(key, earlier, later)
            )
        );

    /// <summary>Returns why a restore would not reverse a change, or an empty string.</summary>
    public static string ObstacleTo(Change change) =>
        change switch
        {
            _ when InternalKeys.Contains(change.Key.Span) => "This record is never restored.",
            { Kind: not ChangeKind.Created, Before: null } => "The member's history does not have the earlier version.",
            _ when change.ObjectKey() is { } key => ObstacleTo(change, key),
            { Before.Lease: not 0 } or { After.Lease: not 0 } =>
                "A key with a lease is never restored, because that could revive an expired lock.",
            _ => IsEdit(change) ? "" : "The same value was written again.",
        };

    /// <summary>Returns the revision just before the last edit of a key.</summary>
    /// <param name="title">The name of the key in messages.</param>
    /// <exception cref="ConfigurationException">The history has no previous version.</exception>
    public static async Task<PointInTime> PreviousVersionAsync(IObjectStorage connection, ByteString key, string title)
    {
        var request = new ChangesRequest
        {
            Key = key,
            LastEdit = true,
            WithBackups = true,
        };
        var edit = await connection.ChangesAsync(request).SelectMany(page => page.Changes).FirstOrDefaultAsync(IsEdit);
        return edit is { Before: not null }
            ? new() { Revision = edit.Position.Revision - 1 }
            : throw new ConfigurationException($"the history has no previous version of {title}");
    }

    static string ObstacleTo(Change change, KubernetesKey key)
    {
        if (change.Before is not { Value: var stored })
            return "To remove a new object, use kubectl.";
        var earlier = Read(stored);
        if (OmittedObjects.IsRuntimeState(key, stored, earlier))
            return "This is runtime state, which is left to Kubernetes.";
        if (change.After is null || ObjectHistory.IsTerminating(change.After.Value))
            return earlier is not null && OmittedObjects.ReasonToSkip(key, earlier) is { } reason
                ? $"It is not restored, because {reason}."
                : "";
        if (!IsEdit(change))
            return "Only fields that Kubernetes manages differ, such as the status.";
        if (HelmRecord.Of(key) is not null)
            return "To return to an earlier release, use helm rollback.";
        return key.Resource.Directory == VolumeBindings.Volumes
            ? "An existing PersistentVolume is never replaced, because Kubernetes could then remove its data."
            : "";
    }

    static JsonObject? Read(ByteString value) => KubernetesObject.Read(value, MaxNodes, out _);
}
