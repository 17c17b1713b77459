using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.State.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>Attributes the work of the garbage collector to the deletions that caused it.</summary>
/// <param name="changes">The changes, oldest first. <see cref="Apply"/> updates them.</param>
/// <param name="times">The time of each change, in Unix milliseconds.</param>
sealed class OwnerLinks(HistoryReader reader, List<FoundChange> changes, long[] times)
{
    /// <summary>
    /// The number of deletions that are examined, newest first. Older ones are listed as independent.
    /// </summary>
    public const int MaxObjects = 10_000;

    const int MaxOwners = 4,
        MaxDepth = 16;

    /// <summary>
    /// The garbage collector can miss the deletion of a CRD's objects, and then notices it only when it refreshes its
    /// resource types, which it does every 30 s.
    /// </summary>
    const long DefinitionDelayMs = 90_000;

    readonly List<DeletedObject> objects = [];
    readonly Dictionary<(ByteString Prefix, Guid Uid), DeletedObject> byUid = [];
    int next = changes.Exists(change => change.Deletion is not null) ? changes.Count - 1 : -1;

    /// <summary>Reads the owners of the next deleted objects. Returns <c>false</c> when none remain.</summary>
    public bool Step()
    {
        for (var work = 0; next >= 0 && objects.Count < MaxObjects; next--, work++)
        {
            if (work >= KeyScanner.StepWork)
                return true;
            if (EndsDeletion(changes[next]) && changes[next].LastValue(reader) is { } stored)
            {
                Add(changes[next], times[next], stored.Value);
                work += KeyScanner.WorkOf(stored.Value);
            }
        }
        return false;
    }

    public List<FoundChange> Apply()
    {
        objects.ForEach(each => Resolve(each, depth: 0));
        PresumeOwners();
        LinkApiServices();
        var dependents = objects
            .Where(each => !ReferenceEquals(each.Cause, each.Change.Deletion))
            .ToLookup(each => each.Change.Key);
        for (var i = 0; i < changes.Count; i++)
            if (
                changes[i] is { Type: not GroupType.Heartbeats } change
                && dependents[change.Key].LastOrDefault(each => each.Includes(change)) is { } found
            )
                changes[i] = change.CausedBy(found.Cause!);
        return changes;
    }

    /// <summary>The objects in a deleted namespace can own only each other, so they need not be read.</summary>
    static bool EndsDeletion(FoundChange change) =>
        change is { Type: not GroupType.Heartbeats, Key.Directory.Resource: not null }
        && (change.Type != GroupType.NamespaceDeletion || change.IsCause)
        && (
            change.Key.History.IsDeletion(change.Index)
            || (
                change is { IsCause: true, Deletion.IsTerminating: true }
                && change.Index == change.Key.History.Count - 1
            )
        );

    void Add(FoundChange change, long timeMs, ByteString value)
    {
        var metadata = ObjectMetadata.Read(value);
        Guid[] owners = [.. (metadata?.Owners ?? []).Take(MaxOwners).Select(owner => UidOf(owner.Uid))];
        objects.Add(new(change, timeMs, owners, KubernetesObject.IsEncrypted(value)));
        if (UidOf(metadata?.Uid) is var uid && uid != Guid.Empty)
            byUid[(change.Key.Directory.Prefix, uid)] = objects[^1];
    }

    /// <summary>
    /// An object is collected when its last owner is gone, so the latest earlier deletion is its cause.
    /// </summary>
    Deletion? Resolve(DeletedObject deleted, int depth)
    {
        if (deleted.IsResolved || depth == MaxDepth)
            return deleted.Cause;
        deleted.IsResolved = true;
        if (deleted.Change is { Deletion: not null, IsCause: false } or { Type: GroupType.NamespaceDeletion })
            return deleted.Cause;
        var key = deleted.Change.Key;
        var causes = deleted
            .Owners.Select(uid => byUid.GetValueOrDefault((key.Directory.Prefix, uid)))
            .Where(owner => owner is not null && (owner.Scope == "" || owner.Scope == deleted.Scope))
            .Select(owner => Resolve(owner!, depth + 1))
            .Where(cause => cause?.First < deleted.Start);
        return deleted.Cause = causes.MaxBy(cause => cause!.First) ?? deleted.Cause;
    }

    /// <summary>
    /// The owners of an encrypted object are unknown. Operators own Secrets, so it is listed with a custom resource
    /// that was deleted just before it. A restore has the API server verify that.
    /// </summary>
    void PresumeOwners()
    {
        Dictionary<(ByteString Prefix, string Scope), (Deletion Cause, long TimeMs)> latest = [];
        foreach (var deleted in objects.Where(each => each.Cause is not null).OrderBy(each => each.Start))
        {
            var directory = deleted.Change.Key.Directory;
            if (directory.Resource!.IsCustom)
                latest[(directory.Prefix, deleted.Scope)] = (deleted.Cause!, deleted.TimeMs);
            else if (deleted is { IsEncrypted: true, Change.IsCause: true })
                foreach (var scope in (string[])[deleted.Scope, ""])
                    if (
                        latest.TryGetValue((directory.Prefix, scope), out var owner)
                        && deleted.TimeMs - owner.TimeMs
                            <= (owner.Cause.Resource.IsContainer ? DefinitionDelayMs : ActivityPage.GapMs)
                    )
                    {
                        deleted.Cause = owner.Cause;
                        latest[(directory.Prefix, scope)] = (owner.Cause, deleted.TimeMs);
                        break;
                    }
        }
    }

    /// <summary>The API server deletes the APIService VERSION.GROUP when the last CRD PLURAL.GROUP is gone.</summary>
    void LinkApiServices()
    {
        Dictionary<(ByteString Prefix, string Group), DeletedObject> definitions = [];
        foreach (var deleted in objects.OrderBy(each => each.Start))
        {
            var key = deleted.Change.Key;
            var type = key.Directory.Resource!.Directory;
            if (type is not (KubernetesResource.Definitions or KubernetesResource.ApiServices))
                continue;
            var group = (key.Directory.Prefix, ChangeCollector.NameOf(key.History.Key).Split('.', 2)[^1]);
            if (type == KubernetesResource.Definitions)
                definitions[group] = deleted;
            else if (definitions.TryGetValue(group, out var last) && deleted.TimeMs - last.TimeMs <= ActivityPage.GapMs)
                deleted.Cause = last.Cause;
        }
    }

    static Guid UidOf(string? text) => Guid.TryParse(text, out var uid) ? uid : Guid.Empty;

    /// <param name="Change">The last change of the object's deletion.</param>
    sealed record DeletedObject(FoundChange Change, long TimeMs, Guid[] Owners, bool IsEncrypted)
    {
        public Deletion? Cause { get; set; } = Change.Deletion;

        public bool IsResolved { get; set; }

        /// <summary>The namespace, or an empty string for a cluster-scoped object.</summary>
        public string Scope => Change.Key.Directory.Namespace;

        public long Start => Change.IsCause ? Change.Deletion!.First : Change.Revision;

        public bool Includes(FoundChange change) =>
            Cause!.First <= change.Revision && change.Revision <= Change.Revision;
    }
}
