using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.History;

namespace Store.Kubernetes.Objects;

/// <summary>Selects the stored values that <see cref="DisplayValues"/> converts to YAML.</summary>
public enum ValueDisplay
{
    Stored,

    /// <summary>Converts only the values that need a mask.</summary>
    MaskedSecrets,

    /// <summary>Converts all Kubernetes objects, and masks Secret data.</summary>
    MaskedYaml,
    RevealedYaml,
}

/// <summary>Converts the values in a response of the history service for display, in place.</summary>
public static class DisplayValues
{
    /// <summary>
    /// The maximum number of nodes in the other side of a change. It is decoded only to mark the changed entries, and
    /// must not add much to <see cref="YamlValue.MemoryBytes"/>.
    /// </summary>
    const int MaxComparedNodes = 5_000;

    public static T Convert<T>(T response, ValueDisplay display)
        where T : IMessage
    {
        if (display == ValueDisplay.Stored)
            return response;
        if (response is ContentResponse content)
            foreach (var keyValue in content.Kvs)
            {
                var (isObject, isMasked) = Convert(keyValue, other: null, side: "", display);
                content.Kubernetes |= isObject;
                content.Masked |= isMasked;
            }
        foreach (var change in ChangesOf(response))
        {
            var before = change.Before?.Value;
            var after = change.After?.Value;
            change.Heartbeat = display != ValueDisplay.MaskedSecrets && IsHeartbeat(change);
            var first = Convert(change.Before, after, "before", display);
            var second = Convert(change.After, before, "after", display);
            change.Kubernetes = first.IsObject || second.IsObject;
            change.Masked = first.IsMasked || second.IsMasked;
            change.HasHiddenDifference = before != after && change.Before?.Value == change.After?.Value;
        }
        return response;
    }

    /// <summary>Returns the masked form of a value, or <c>null</c> if the value needs no mask.</summary>
    public static string? Masked(KeyValue keyValue)
    {
        var copy = keyValue.Clone();
        return Convert(copy, other: null, side: "", ValueDisplay.MaskedSecrets).IsMasked
            ? copy.Value.ToStringUtf8()
            : null;
    }

    static bool IsHeartbeat(Change change) =>
        InternalKeys.Contains(change.Key.Span)
        || (
            (change.After ?? change.Before) is { } stored
            && KubernetesKey.Of(change.Key.Span, stored.Value.Span)?.Resource is { } resource
            && (change.Kind == ChangeKind.Changed ? resource.UpdatesAreHeartbeats : resource.IsHeartbeat)
        );

    static (bool IsObject, bool IsMasked) Convert(
        KeyValue? keyValue,
        ByteString? other,
        string side,
        ValueDisplay display
    )
    {
        if (keyValue is not { Key: var key, Value: { IsEmpty: false } value })
            return default;
        var onlySecrets = display == ValueDisplay.MaskedSecrets;
        if (onlySecrets && !SecretMask.MayApply(key, value))
            return default;
        var read = YamlValue.Read(value, out var isTooLarge);
        var isSensitive = read is null ? SecretMask.AppliesToUndecodable(key, value) : SecretMask.Applies(read);
        var isMasked = isSensitive && display != ValueDisplay.RevealedYaml;
        if (onlySecrets && !isMasked)
            return default;
        // The JSON of other applications can also have an apiVersion and a kind.
        if (!isSensitive && value.Span[0] == '{' && KubernetesKey.Of(key.Span, value.Span) is null)
            return default;
        if (isMasked && read is not null)
            SecretMask.Apply(read, other is null ? null : KubernetesObject.Read(other, MaxComparedNodes, out _), side);
        var text = YamlValue.Render(value, read, isTooLarge) ?? (isMasked ? Undecodable(value, other, side) : null);
        if (text is not null)
            keyValue.Value = ByteString.CopyFromUtf8(text);
        return (text is not null || isSensitive, isMasked);
    }

    static string Undecodable(ByteString value, ByteString? other, string side) =>
        $"# {SecretMask.Placeholder}{(other is null || other == value ? "" : $" ({side})")}: this value "
        + (KubernetesObject.IsEncrypted(value) ? "was encrypted by the API server.\n" : "cannot be decoded.\n");

    static RepeatedField<Change> ChangesOf(IMessage response) =>
        response switch
        {
            ChangesResponse changes => changes.Changes,
            DifferenceResponse difference => difference.Changes,
            RestoreResponse restore => restore.Changes,
            Change change => [change],
            _ => [],
        };
}
