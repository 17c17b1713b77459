using System.Net;
using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Restores an object's ownerReferences and managedFields after it has been written. Owners are referenced by UID, so
/// they must exist first. The API server assigns every written field to the writer, which would make the next
/// server-side apply by Helm, kubectl or a GitOps tool fail with a conflict.
/// </summary>
/// <param name="planned">The objects of the plan.</param>
/// <param name="missing">The objects that failed or are unrestorable, and that a later run may still restore.</param>
sealed class Ownership(
    ApiServer server,
    OwnerIndex planned,
    OwnerIndex missing,
    string? user,
    CancellationToken cancellation
)
{
    /// <summary>The restore's field manager. Its entry is removed last, so it marks an unfinished object.</summary>
    public const string Manager = "store-restore";

    readonly ApiDiscovery discovery = new(server);

    public static bool IsUnfinished(JsonNode? live) => Entries(live).Any(entry => entry.Text("manager") == Manager);

    /// <summary>
    /// Adds the restore's entry to a new object. The API server adds none if the object has no fields, as is usual for
    /// a ServiceAccount.
    /// </summary>
    public static void MarkUnfinished(JsonObject body) =>
        body["metadata"]!["managedFields"] = new JsonArray(
            new JsonObject
            {
                ["manager"] = Manager,
                ["operation"] = "Update",
                ["apiVersion"] = body.Text("apiVersion"),
                ["fieldsType"] = "FieldsV1",
                ["fieldsV1"] = JsonNode.Parse("""{"f:metadata":{"f:ownerReferences":{}}}"""),
            }
        );

    public static IEnumerable<OwnerReference> ReferencesOf(EarlierObject restored) =>
        OwnersOf(restored.Resource).Select(ReferenceOf);

    /// <summary>Returns the reason for a failure, or <c>null</c>.</summary>
    /// <param name="isAdoption">Whether the object was never deleted, so that it still has its field managers.</param>
    public async Task<string?> RestoreAsync(EarlierObject restored, bool isAdoption, List<string> notes)
    {
        var owners = new List<JsonNode>();
        var newUids = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var owner in OwnersOf(restored.Resource))
        {
            var reference = ReferenceOf(owner);
            // An adoption must not undo the removal of an unrelated owner.
            if (isAdoption && planned.Find(reference, restored.Key) is null)
                continue;
            if (reference.Uid == "" || await UidOfAsync(reference, restored.Key) is not { } uid)
            {
                // The object stays unfinished, so that a later run restores the reference.
                if (missing.Find(reference, restored.Key) is not null)
                    return $"its owner {ObjectText.Reference(owner)} was not restored";
                notes.Add($"no longer owned by {ObjectText.Reference(owner)}, which does not exist");
                continue;
            }
            owners.Add(owner.DeepClone());
            owners[^1]["uid"] = newUids[reference.Uid] = uid;
        }
        // These are separate requests, because the API server adds the restore's entry again if anything else changes.
        if (
            owners.Count > 0
            && await PatchAsync(restored, "ownerReferences", live => Owners(owners, live, newUids)) is { } error
        )
            return error;
        return await PatchAsync(restored, "managedFields", live =>
            Managers(isAdoption ? [] : restored.Resource, live, newUids)
        );
    }

    /// <summary>
    /// Merges the old field managers with those that have written the live object since. Returns <c>null</c> if there
    /// are none at all.
    /// </summary>
    internal static JsonArray? Managers(JsonObject old, JsonObject live, IReadOnlyDictionary<string, string> newUids)
    {
        var entries = Entries(old)
            .Where(entry => entry.Text("subresource") != "status")
            .Select(entry => WithNewUids(entry.DeepClone(), newUids))
            .Concat(Entries(live).Select(entry => entry.DeepClone()))
            .ToList();
        var merged = entries
            .Where(entry => entry.Text("manager") != Manager)
            .GroupBy(entry =>
                (
                    entry.Text("manager"),
                    entry.Text("operation"),
                    entry.Text("subresource"),
                    entry.Text("operation") == "Apply" ? null : entry.Text("apiVersion")
                )
            )
            .Select(same => same.Aggregate(Union));
        // The API server ignores an empty list. A list with one empty entry clears the field.
        return entries.Count == 0 ? null : [.. merged.DefaultIfEmpty(new JsonObject())];
    }

    /// <summary>Drops references to the deleted owners, because an object can have only one controller.</summary>
    static JsonArray Owners(List<JsonNode> restored, JsonObject live, Dictionary<string, string> newUids) =>
        [
            .. restored
                .Concat(OwnersOf(live).Where(owner => !newUids.ContainsKey(owner.Text("uid") ?? "")))
                .DistinctBy(owner => owner.Text("uid"))
                .Select(owner => owner.DeepClone()),
        ];

    static OwnerReference ReferenceOf(JsonNode owner) =>
        new(
            owner.Text("apiVersion") ?? "",
            owner.Text("kind") ?? "",
            owner.Text("name") ?? "",
            owner.Text("uid") ?? ""
        );

    async Task<ApiType?> TypeOfAsync(OwnerReference owner) =>
        ApiType.IsApiVersion(owner.ApiVersion)
            ? await discovery.FindAsync(
                ApiType.GroupOf(owner.ApiVersion),
                owner.ApiVersion,
                type => type.Kind == owner.Kind,
                cancellation
            )
            : null;

    /// <summary>
    /// Returns the current UID of an owner. A cluster-scoped owner must be the same object or its restored successor,
    /// because a namespace's user could otherwise attach objects to it by name and block its deletion.
    /// </summary>
    async Task<string?> UidOfAsync(OwnerReference owner, KubernetesKey dependent)
    {
        var type = await TypeOfAsync(owner);
        if (type is null || !ApiType.IsPathSegment(owner.Name) || (type.IsNamespaced && dependent.Namespace is null))
            return null;
        var live = await Retries.UpdateAsync(
            server,
            type.ObjectPath(dependent.Namespace, owner.Name),
            _ => null,
            cancellation
        );
        if (!live.IsSuccess && live.Status != HttpStatusCode.NotFound)
            throw new ConfigurationException($"cannot read its owner: {live.Message}");
        var uid = live.IsSuccess && !live.Body.IsTerminating() ? live.Body.Text("metadata", "uid") : null;
        return type.IsNamespaced || uid == owner.Uid || planned.Proves(owner, type, dependent) ? uid : null;
    }

    async Task<string?> PatchAsync(EarlierObject restored, string field, Func<JsonObject, JsonArray?> valueFor)
    {
        var path = $"{restored.Path}?fieldManager={Manager}";
        var response = await Retries.UpdateAsync(
            server,
            restored.Path,
            live =>
                valueFor(live) is { } value
                    ? Retries.Patch(path, live, new() { ["metadata"] = new JsonObject { [field] = value } }) with
                    {
                        User = restored.Key.Namespace is null ? null : user,
                    }
                    : null,
            cancellation
        );
        return response.Status == HttpStatusCode.NotFound || response.Body.IsTerminating()
                ? "it was deleted during the restore"
            : response.IsSuccess ? null
            : $"its {field} were not restored: {response.Message}";
    }

    /// <summary>Updates the keys of the form k:{"uid":"..."} with which an entry refers to owner references.</summary>
    static JsonNode WithNewUids(JsonNode entry, IReadOnlyDictionary<string, string> newUids)
    {
        if (entry.At("fieldsV1", "f:metadata", "f:ownerReferences") is JsonObject references)
            foreach (var (old, uid) in newUids)
                if (references.Remove($$"""k:{"uid":"{{old}}"}""", out var fields))
                    references[$$"""k:{"uid":"{{uid}}"}"""] = fields;
        return entry;
    }

    static JsonNode Union(JsonNode target, JsonNode source)
    {
        if (target is JsonObject fields && source is JsonObject added)
            foreach (var (name, value) in added)
                if (fields[name] is { } existing && value is not null)
                    Union(existing, value);
                else
                    fields[name] = value?.DeepClone();
        return target;
    }

    static IEnumerable<JsonNode> Entries(JsonNode? resource) => resource.Items("metadata", "managedFields");

    static IEnumerable<JsonObject> OwnersOf(JsonNode resource) =>
        resource.Items("metadata", "ownerReferences").OfType<JsonObject>();
}
