using System.Text.Json.Nodes;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>Which objects of then are put back, and how many are not, by reason.</summary>
sealed class ObjectSelection(HistoryQuestion asked)
{
    readonly HashSet<JsonObject> changed = [],
        leaving = [];

    readonly bool withChildren = asked.RangeEnd.IsEmpty || asked.Given.Has("children");

    readonly Dictionary<JsonObject, string> keys = [];

    public List<JsonObject> All { get; } = [];

    public RequiredCrds Definitions => field ??= new(keys);

    public VolumeBindings Volumes { get; } = new(asked);

    /// <summary>Of a controller that makes them anew.</summary>
    public int Children { get; private set; }

    /// <summary>Jobs that had ended: they would run again.</summary>
    public int EndedJobs { get; private set; }

    /// <summary>Of a newer Kubernetes. They are named, and not printed.</summary>
    public List<(string Name, string Key)> OfUnknownKind { get; } = [];

    /// <summary>Stored in a version that is not served and that only the API server can convert.</summary>
    public List<(string Name, string Key)> OfUnservedVersion { get; } = [];

    public string KeyOf(JsonObject found) => keys[found];

    public int Changed => All.Count(changed.Contains);

    public int Leaving => All.Count(leaving.Contains);

    /// <summary>It is there, and is not as it was.</summary>
    public bool IsChanged(JsonObject found) => changed.Contains(found);

    /// <summary>It is there, and is being deleted: what is applied now goes with it.</summary>
    public bool IsLeaving(JsonObject found) => leaving.Contains(found);

    /// <param name="found">As it was, from <paramref name="change"/>.</param>
    public void Add(Change change, JsonObject found)
    {
        var now = change.Before is { } there ? KubernetesObject.Read(there.Value) : null;
        var isLeaving = now is not null && IsBeingDeleted(now);
        if (change.Kind != ChangeKind.Created && !isLeaving)
        {
            if (asked.Given.Has("only-deleted") || (now is not null && IsSame(now, found)))
                return;
            changed.Add(found);
        }
        if (!withChildren && IsChild(found))
            Children++;
        else if (IsEndedJob(found))
            EndedJobs++;
        // Its driver has deleted the disk with it.
        else if (!IsMadeAnew(found) && (change.Kind != ChangeKind.Created || !VolumeBindings.WentWithItsDisk(found)))
            Take(change, found, isLeaving);
    }

    void Take(Change change, JsonObject found, bool isLeaving)
    {
        // kubectl would apply what is left of it: a name.
        if (KubernetesObject.IsOfUnknownKind(found))
        {
            OfUnknownKind.Add((NameOf(found), change.Key.ToStringUtf8()));
            return;
        }
        if (isLeaving)
            leaving.Add(found);
        All.Add(found);
        keys[found] = change.Key.ToStringUtf8();
        Definitions.Add(change, found);
        Volumes.Add(change, found);
    }

    /// <summary>Converts every object to a served version, and moves those that cannot be converted to
    /// <see cref="OfUnservedVersion"/>.</summary>
    public async Task ConvertAsync()
    {
        var versions = new ServedVersions(asked, Definitions);
        HashSet<JsonObject> unserved = [];
        foreach (var found in All)
            if (!await versions.TryConvertAsync(found))
            {
                unserved.Add(found);
                OfUnservedVersion.Add(($"{NameOf(found)} ({found["apiVersion"]})", keys[found]));
            }
        All.RemoveAll(unserved.Contains);
    }

    static string NameOf(JsonObject found) => $"{found["kind"]} {found["metadata"].Field("name")}";

    public static bool IsBeingDeleted(JsonObject found) => found["metadata"].Field("deletionTimestamp") is not null;

    /// <summary>Apart from what kubectl apply would not change either.</summary>
    static bool IsSame(JsonObject one, JsonObject other)
    {
        var (now, then) = ((JsonObject)one.DeepClone(), (JsonObject)other.DeepClone());
        ServerManagedFields.Remove(now);
        ServerManagedFields.Remove(then);
        return JsonNode.DeepEquals(now, then);
    }

    /// <summary>A claim holds data, and nobody makes that anew. The claims of a pod (ephemeral volumes) went with
    /// it.</summary>
    static bool IsChild(JsonObject found) =>
        found["metadata"].Field("ownerReferences") is JsonArray owners
        && owners.Any(owner =>
            owner.Field("controller")?.ToString() == "true"
            && (found["kind"]!.ToString() != "PersistentVolumeClaim" || owner.Field("kind")?.ToString() == "Pod")
        );

    /// <summary>An attachment tells where a volume was needed then, and an address which Service had it.</summary>
    static bool IsMadeAnew(JsonObject found) =>
        found["kind"]!.ToString() == "VolumeAttachment"
        || (
            found["kind"]!.ToString() == "IPAddress"
            && found["apiVersion"]!.ToString().StartsWith("networking.k8s.io/", StringComparison.Ordinal)
        );

    static bool IsEndedJob(JsonObject found) =>
        found["kind"]!.ToString() == "Job"
        && found["status"].Field("conditions") is JsonArray conditions
        && conditions.Any(condition =>
            condition.Field("type")?.ToString() is "Complete" or "Failed"
            && condition.Field("status")?.ToString() == "True"
        );
}
