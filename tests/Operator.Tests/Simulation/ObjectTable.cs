using System.Globalization;
using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;

namespace Operator.Tests;

/// <summary>Represents one event in the history of the simulated API server.</summary>
sealed record Change(long Version, string Plural, ObjectKey Key, JsonObject Object, bool Deleted);

/// <summary>
/// Stores the objects of the simulated API server. The table maintains a single increasing resource version and an
/// event history for watches. Stored objects are immutable, so an update replaces the object.
/// </summary>
sealed class ObjectTable(TimeProvider time)
{
    /// <summary>Stores the objects of one kind.</summary>
    sealed class KindStore
    {
        readonly SortedDictionary<string, JsonObject> objects = new(StringComparer.Ordinal);
        JsonObject[]? list;

        /// <summary>
        /// The objects in key order. The list is cached because it is read on every tick and rarely changes.
        /// </summary>
        public IReadOnlyList<JsonObject> List => list ??= [.. objects.Values];

        public JsonObject? Get(ObjectKey key) => objects.GetValueOrDefault(key.ToString());

        public void Put(ObjectKey key, JsonObject item) => (objects[key.ToString()], list) = (item, null);

        public void Remove(ObjectKey key)
        {
            objects.Remove(key.ToString());
            list = null;
        }
    }

    readonly SortedDictionary<string, KindStore> kinds = new(StringComparer.Ordinal);
    readonly List<Change> history = [];
    long version = 100;
    int uids;

    public IReadOnlyList<Change> History => history;

    /// <summary>The resource version of the latest change.</summary>
    public long Version => version;

    /// <summary>The number of read requests for each kind.</summary>
    public Dictionary<string, int> Reads { get; } = new(StringComparer.Ordinal);

    /// <summary>The kinds whose CustomResourceDefinition is not installed.</summary>
    public HashSet<string> Unknown { get; } = new(StringComparer.Ordinal) { "certificates" };

    /// <summary>The requests that operators are forbidden to make, such as "DELETE storebackups".</summary>
    public HashSet<string> Forbidden { get; } = new(StringComparer.Ordinal);

    /// <summary>The requests that currently fail with a server error, such as "GET secrets".</summary>
    public HashSet<string> Failing { get; } = new(StringComparer.Ordinal);

    /// <summary>The kinds whose watches currently deliver no events, such as "pods".</summary>
    public HashSet<string> StalledWatches { get; } = new(StringComparer.Ordinal);

    /// <summary>The maximum number of PVCs that the quota allows, or <c>null</c> for no limit.</summary>
    public int? MaxClaims { get; set; }

    /// <summary>Returns the quota error for an additional PVC, or <c>null</c> if the quota allows it.</summary>
    public string? OverQuota(string claim) =>
        List("persistentvolumeclaims").Count >= MaxClaims
            ? $"persistentvolumeclaims \"{claim}\" is forbidden: exceeded quota: claims, requested:"
                + $" persistentvolumeclaims=1, used: persistentvolumeclaims={MaxClaims}, limited:"
                + $" persistentvolumeclaims={MaxClaims}"
            : null;

    /// <summary>
    /// A mutating webhook for the operator's writes. It receives the plural resource name and the object.
    /// </summary>
    public Action<string, JsonObject>? Webhook { get; set; }

    /// <summary>
    /// The configuration that the operator last applied to each object, indexed by plural resource name and object key.
    /// Like managedFields, it is stored on the server and survives an operator restart.
    /// </summary>
    public Dictionary<string, JsonObject> Applied { get; } = new(StringComparer.Ordinal);

    public JsonObject? Get(string plural, ObjectKey key) => kinds.GetValueOrDefault(plural)?.Get(key);

    /// <summary>
    /// Returns a snapshot of the objects of one kind, ordered by namespace and name. The caller may modify the table
    /// while iterating.
    /// </summary>
    public IReadOnlyList<JsonObject> List(string plural) => kinds.GetValueOrDefault(plural)?.List ?? [];

    public IReadOnlyList<(string Plural, JsonObject Object)> All =>
        [.. kinds.SelectMany(kind => kind.Value.List.Select(item => (kind.Key, item)))];

    public JsonObject Create(string plural, JsonObject item)
    {
        var created = (JsonObject)item.DeepClone();
        var metadata = created["metadata"]!.AsObject();
        metadata["uid"] = $"uid-{++uids}";
        metadata["creationTimestamp"] = Now;
        metadata["generation"] = 1;
        return Store(plural, created);
    }

    /// <summary>
    /// Stores an object under a new resource version. As in the real API server, a write that changes nothing produces
    /// no event.
    /// </summary>
    public JsonObject Put(string plural, JsonObject changed)
    {
        var existing = Get(plural, KeyOf(changed))!;
        if (JsonNode.DeepEquals(existing, changed))
            return existing;
        var next = (JsonObject)changed.DeepClone();
        if (!JsonNode.DeepEquals(existing["spec"], changed["spec"]))
            next["metadata"]!["generation"] = existing["metadata"]!["generation"]!.GetValue<int>() + 1;
        return Store(plural, next);
    }

    /// <summary>
    /// Deletes an object. If the deletion has to wait for the kubelet, PVC protection or a finalizer, this method only
    /// sets the deletion timestamp.
    /// </summary>
    public void Delete(string plural, ObjectKey key)
    {
        if (Get(plural, key) is not { } item)
            return;
        if (plural is not ("pods" or "persistentvolumeclaims") && item["metadata"]!["finalizers"] is null)
        {
            Remove(plural, key);
        }
        else if (item["metadata"]!["deletionTimestamp"] is null)
        {
            var marked = (JsonObject)item.DeepClone();
            marked["metadata"]!["deletionTimestamp"] = Now;
            Store(plural, marked);
        }
    }

    public void Remove(string plural, ObjectKey key)
    {
        if (Get(plural, key) is not { } item)
            return;
        kinds[plural].Remove(key);
        Applied.Remove($"{plural}/{key}");
        var last = (JsonObject)item.DeepClone();
        last["metadata"]!["resourceVersion"] = Text(++version);
        history.Add(new Change(version, plural, key, last, Deleted: true));
    }

    public static ObjectKey KeyOf(JsonObject item) =>
        new((string?)item["metadata"]!["namespace"] ?? "", (string)item["metadata"]!["name"]!);

    public string Now => time.GetUtcNow().UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    JsonObject Store(string plural, JsonObject item)
    {
        item["metadata"]!["resourceVersion"] = Text(++version);
        var key = KeyOf(item);
        if (!kinds.TryGetValue(plural, out var kind))
            kinds[plural] = kind = new KindStore();
        kind.Put(key, item);
        history.Add(new Change(version, plural, key, item, Deleted: false));
        return item;
    }

    static string Text(long version) => version.ToString(CultureInfo.InvariantCulture);
}
