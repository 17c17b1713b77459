using Google.Protobuf;
using Store.Cli.Connections;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.KubernetesRestore;

/// <summary>The objects that match a request and have changed since its point in time.</summary>
/// <param name="OtherKeys">The number of changed keys in the range that do not belong to the API server.</param>
sealed record SelectedObjects(ResolvedRevision To, List<ObjectVersions> Objects, int RuntimeObjects, int OtherKeys);

/// <summary>Finds the objects that a request selects. Only the key decides, not what its value claims.</summary>
sealed class ObjectSelection(MemberConnection connection, ObjectRestoreRequest request, string prefix)
{
    readonly HashSet<string> keys = new(request.Keys, StringComparer.Ordinal);
    readonly Dictionary<KubernetesKey, ObjectVersions> objects = [];
    int runtimeObjects;
    int otherKeys;

    /// <summary>Returns the longest text with which all selected keys start.</summary>
    public static string CommonStart(ObjectRestoreRequest request) =>
        request.Keys.Count == 0
            ? request.KeyPrefix
            : request.Keys.Aggregate((start, key) => start[..start.AsSpan().CommonPrefixLength(key)]);

    KubernetesKey? NamespaceKey =>
        request.Namespace is { } name ? new(prefix, KubernetesResource.BuiltIn["namespaces"], null, name) : null;

    /// <exception cref="ConfigurationException">The request has no point in time, and none can be derived.</exception>
    public async Task<SelectedObjects> ReadAsync(ObjectHistory history, CancellationToken cancellation)
    {
        var start = CommonStart(request);
        await new TemporaryWrites(connection).RecoverAsync(prefix, MaySelect, cancellation);
        var range = new KeySelection(start.Length > prefix.Length ? start : prefix, HasPrefixFlag: keys.Count != 1);
        var difference = new DifferenceRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            From = request.To ?? await BeforeDeletionAsync(history),
        };
        ResolvedRevision? to = null;
        await foreach (var response in connection.DifferenceAsync(difference).WithCancellation(cancellation))
        {
            to ??= response.From;
            foreach (var change in response.Changes.Where(change => change.Before is not null))
                Add(change.Key, change.Before.Value, change.After?.Value);
        }
        // The objects that are still unchanged in a terminating namespace are about to be deleted too.
        if (NamespaceKey is { } key && ObjectHistory.IsTerminating((await history.CurrentAsync(key))?.Value))
        {
            runtimeObjects = 0;
            otherKeys = 0;
            var content = new ContentRequest
            {
                Key = range.Key,
                RangeEnd = range.RangeEnd,
                At = new() { Revision = to!.Revision },
            };
            await foreach (var response in connection.ContentAsync(content).WithCancellation(cancellation))
            foreach (var stored in response.Kvs)
                Add(stored.Key, stored.Value, stored.Value);
        }
        return new(to!, [.. objects.Values], runtimeObjects, otherKeys);
    }

    async Task<PointInTime> BeforeDeletionAsync(ObjectHistory history)
    {
        var key = (request.Keys is [var only] ? KubernetesKey.Under(prefix, only) : NamespaceKey)
            ?? throw new ConfigurationException("--at is required unless you select a namespace or a single key");
        var name = ObjectText.Title(key);
        var deletion = await history.DeletionAsync(key)
            ?? throw new ConfigurationException(
                $"the history contains no deletion of {name}; check the name, or specify a point in time with --at"
            );
        // The namespace was emptied before its key was removed, and the start of that is visible only in the value.
        return key == NamespaceKey && KubernetesObject.IsEncrypted(deletion.Before.Value)
            ? throw new ConfigurationException(
                $"{name} is encrypted, so the start of its deletion is unknown; use --at"
            )
            : new() { Revision = deletion.Position.Revision - 1 };
    }

    void Add(ByteString storedKey, ByteString restored, ByteString? current)
    {
        var text = storedKey.ToStringUtf8();
        if (keys.Count > 0 && !keys.Contains(text))
            return;
        // An unknown directory can be the prefix of another API server.
        if (
            KubernetesKey.Under(prefix, text) is not { } key
            || (key.Resource.Group is null && KubernetesKey.Of(storedKey.Span, restored.Span) != key)
        )
            otherKeys++;
        else if (!Matches(key, restored))
            return;
        else if (OmittedObjects.IsRuntimeState(key, restored))
            runtimeObjects++;
        else
            objects.TryAdd(key, new(key, restored, current));
    }

    /// <summary>Ignores the types in the request, because a kind cannot be derived from a key.</summary>
    bool MaySelect(KubernetesKey key) =>
        IsInNamespace(key)
        && (
            keys.Count > 0 ? keys.Contains($"{key}") : $"{key}".StartsWith(request.KeyPrefix, StringComparison.Ordinal)
        );

    bool IsInNamespace(KubernetesKey key) =>
        request.Namespace is null || key.Namespace == request.Namespace || key == NamespaceKey;

    bool Matches(KubernetesKey key, ByteString value) =>
        IsInNamespace(key)
        && (request.Resources.Count == 0 || request.Resources.Any(pattern => Matches(key, value, pattern)));

    static bool Matches(KubernetesKey key, ByteString value, string pattern)
    {
        var parts = pattern.Split('/', 2);
        return (parts.Length == 1 || parts[1] == key.Name)
            && (
                IsType(key.Resource.Plural)
                || IsType(key.Resource.ToString())
                || IsType(key.Resource.Plural[..^1])
                || IsType(KubernetesObject.Read(value)?.Kind())
            );

        bool IsType(string? name) => parts[0].Equals(name, StringComparison.OrdinalIgnoreCase);
    }
}
