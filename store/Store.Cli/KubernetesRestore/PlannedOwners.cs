using System.Text.Json.Nodes;
using Store.Cli.KubernetesApi;
using Store.History.Kubernetes;
using Store.State.History;

namespace Store.Cli.KubernetesRestore;

/// <summary>
/// Matches owner references with the objects of a plan. Users can write any UID into a reference, and the UID of an
/// encrypted object may be unknown, so a reference must name the object's key.
/// </summary>
sealed class PlannedOwners
{
    readonly Dictionary<string, KubernetesKey> oldUids = new(StringComparer.Ordinal);
    readonly HashSet<KubernetesKey> missing = [];

    /// <summary>Records the UID that an object had at the restored revision.</summary>
    public void Add(KubernetesKey key, JsonObject? restored)
    {
        if (restored.Text("metadata", "uid") is { } uid)
            oldUids[uid] = key;
    }

    /// <summary>Records an object that failed or is unrestorable.</summary>
    public void AddMissing(KubernetesKey key) => missing.Add(key);

    /// <summary>Returns whether a reference points to the old incarnation of a cluster-scoped object.</summary>
    public bool Contains(JsonNode owner, ApiType type) =>
        oldUids.TryGetValue(owner.Text("uid") ?? "", out var key) && Names(owner, type, namespaceName: null, key);

    /// <summary>Returns whether a later run may still restore the owner.</summary>
    /// <param name="type">The owner's type, or <c>null</c> if it is not served, as when its CRD is missing too.</param>
    public bool IsMissing(JsonNode owner, ApiType? type, string? namespaceName) =>
        missing.Any(key => Names(owner, type, namespaceName, key));

    static bool Names(JsonNode owner, ApiType? type, string? namespaceName, KubernetesKey key) =>
        key.Name == owner.Text("name")
        && (key.Namespace is null || key.Namespace == namespaceName)
        && (key.Resource.Group is not { } group || group == ApiType.GroupOf(owner.Text("apiVersion") ?? ""))
        && (type is null || type.Plural == key.Resource.Plural);
}
