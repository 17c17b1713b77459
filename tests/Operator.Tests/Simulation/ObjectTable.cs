using System.Globalization;
using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;

namespace Operator.Tests;

/// <summary>One event of the simulated API server's history.</summary>
sealed record Change(long Version, string Plural, ObjectKey Key, JsonObject Object, bool Deleted);

/// <summary>What the simulated API server stores: objects of every kind, one rising version over all of them, and the
/// history that watches read. Nobody changes an object that is stored: what is new of it is stored in its
/// place.</summary>
sealed class ObjectTable(TimeProvider time)
{
    /// <summary>The objects of one kind.</summary>
    sealed class Shelf
    {
        readonly SortedDictionary<string, JsonObject> objects = new(StringComparer.Ordinal);
        JsonObject[]? list;

        /// <summary>Everybody asks at every turn, and few turns change it.</summary>
        public IReadOnlyList<JsonObject> List => list ??= [.. objects.Values];

        public JsonObject? Get(ObjectKey key) => objects.GetValueOrDefault(key.ToString());

        public void Put(ObjectKey key, JsonObject item) => (objects[key.ToString()], list) = (item, null);

        public void Remove(ObjectKey key)
        {
            objects.Remove(key.ToString());
            list = null;
        }
    }

    readonly SortedDictionary<string, Shelf> shelves = new(StringComparer.Ordinal);
    readonly List<Change> history = [];
    long version = 100;
    int uids;

    public IReadOnlyList<Change> History => history;

    /// <summary>Of the last change.</summary>
    public long Version => version;

    /// <summary>How often somebody asked for objects of a kind.</summary>
    public Dictionary<string, int> Reads { get; } = new(StringComparer.Ordinal);

    /// <summary>Kinds whose CustomResourceDefinition is not installed.</summary>
    public HashSet<string> Unknown { get; } = new(StringComparer.Ordinal) { "certificates" };

    /// <summary>What operators may not do, as "DELETE storebackups".</summary>
    public HashSet<string> Forbidden { get; } = new(StringComparer.Ordinal);

    /// <summary>What the API server fails at just now, as "GET secrets".</summary>
    public HashSet<string> Failing { get; } = new(StringComparer.Ordinal);

    /// <summary>How many volume claims a quota allows; any number when null.</summary>
    public int? ClaimsMost { get; set; }

    /// <summary>What the quota says against one more volume claim; null when there is room.</summary>
    public string? OverQuota(string claim) =>
        List("persistentvolumeclaims").Count >= ClaimsMost
            ? $"persistentvolumeclaims \"{claim}\" is forbidden: exceeded quota: claims, requested:"
                + $" persistentvolumeclaims=1, used: persistentvolumeclaims={ClaimsMost}, limited:"
                + $" persistentvolumeclaims={ClaimsMost}"
            : null;

    /// <summary>A mutating webhook: changes what operators write, given its kind.</summary>
    public Action<string, JsonObject>? Webhook { get; set; }

    /// <summary>What the operator applied last, by plural and key: managedFields, as they live with the object and not
    /// with who wrote it.</summary>
    public Dictionary<string, JsonObject> Applied { get; } = new(StringComparer.Ordinal);

    public JsonObject? Get(string plural, ObjectKey key) => shelves.GetValueOrDefault(plural)?.Get(key);

    /// <summary>In order of namespace and name, as it is now: the caller may change the table meanwhile.</summary>
    public IReadOnlyList<JsonObject> List(string plural) => shelves.GetValueOrDefault(plural)?.List ?? [];

    public IReadOnlyList<(string Plural, JsonObject Object)> All =>
        [.. shelves.SelectMany(shelf => shelf.Value.List.Select(item => (shelf.Key, item)))];

    public JsonObject Create(string plural, JsonObject item)
    {
        var created = (JsonObject)item.DeepClone();
        var metadata = created["metadata"]!.AsObject();
        metadata["uid"] = $"uid-{++uids}";
        metadata["creationTimestamp"] = Now;
        metadata["generation"] = 1;
        return Store(plural, created);
    }

    /// <summary>Stores it under a new version, unless nothing differs: as an API server does, which makes no event of a
    /// write that changes nothing.</summary>
    public JsonObject Put(string plural, JsonObject changed)
    {
        var there = Get(plural, KeyOf(changed))!;
        if (JsonNode.DeepEquals(there, changed))
            return there;
        var next = (JsonObject)changed.DeepClone();
        if (!JsonNode.DeepEquals(there["spec"], changed["spec"]))
            next["metadata"]!["generation"] = there["metadata"]!["generation"]!.GetValue<int>() + 1;
        return Store(plural, next);
    }

    /// <summary>At once, or marked when somebody (the kubelet, protection of volumes in use) has to finish
    /// first.</summary>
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
        shelves[plural].Remove(key);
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
        if (!shelves.TryGetValue(plural, out var shelf))
            shelves[plural] = shelf = new Shelf();
        shelf.Put(key, item);
        history.Add(new Change(version, plural, key, item, Deleted: false));
        return item;
    }

    static string Text(long version) => version.ToString(CultureInfo.InvariantCulture);
}
