using System.Text;
using Store.Kubernetes.Deletions;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>A key that has changes on a page. Instances are compared by reference.</summary>
/// <param name="namespace">The namespace that contains the object, or that the object is.</param>
sealed class ChangedKey(KeyHistory history, KeyDirectory directory, string @namespace, int order)
{
    public KeyHistory History => history;

    public KeyDirectory Directory => directory;

    public string Namespace => @namespace;

    /// <summary>The position of the key in key order.</summary>
    public int Order => order;
}

/// <summary>One change of a key.</summary>
/// <param name="Index">The index of the change in the key's history.</param>
/// <param name="Deletion">The deletion of a Kubernetes object that the change is part of, or <c>null</c>.</param>
/// <param name="IsCause">Whether that deletion is the one of this object.</param>
readonly record struct FoundChange(
    ChangedKey Key,
    int Index,
    GroupType Type,
    Deletion? Deletion = null,
    bool IsCause = false
) : IListedChange
{
    public KeyDirectory Directory => Key.Directory;

    public long Revision => Key.History.RevisionAt(Index);

    /// <summary>The revision of the change, or at which the deletion that it is part of began.</summary>
    public long FirstRevision => Deletion?.First ?? Revision;

    /// <summary>
    /// The earliest revision that has the version whose deletion this change is part of, or 0 if none is missed.
    /// </summary>
    public long Written =>
        Type != GroupType.Deletions || (Deletion?.Resource ?? Key.Directory.Resource) is { IsDeletedRoutinely: true }
            ? 0
            : Deletion?.Written ?? (Index > 0 ? Key.History.RevisionAt(Index - 1) : 0);

    /// <summary>The namespace in which the change is listed.</summary>
    public string Namespace => Deletion?.Namespace ?? Key.Namespace;

    public FoundChange CausedBy(Deletion deletion, bool isOwn = false) =>
        new(Key, Index, deletion.IsOfNamespace ? GroupType.NamespaceDeletion : GroupType.Deletions, deletion, isOwn);

    /// <summary>Reads the value that the change wrote or deleted.</summary>
    public KeyValue? LastValue(HistoryReader reader) =>
        reader.Read(Key.History, Index - (Key.History.IsDeletion(Index) ? 1 : 0));
}

/// <summary>
/// Collects the newest changes that match a request. The filters apply before the limit, so hidden changes never
/// displace older changes that the user is looking for.
/// </summary>
/// <param name="after">Only changes after this revision are collected.</param>
sealed class ChangeCollector(HistoryReader reader, ActivityRequest request, long after, int maxChanges)
{
    readonly PriorityQueue<FoundChange, long> newest = new();
    readonly long until = request.UntilRevision > 0 ? request.UntilRevision : long.MaxValue;
    readonly DeletionFinder deletions = new(reader, KeyScanner.SpanOf(request.Key, request.RangeEnd), after);
    readonly TemporaryRevisions temporary = new(reader, KeyScanner.SpanOf(request.Key, request.RangeEnd), after);
    int keys;

    /// <summary>The latest revision that has a change for which there was no room, or 0.</summary>
    public long Overflow { get; private set; }

    /// <summary>Returns the changes, oldest first.</summary>
    public List<FoundChange> Drain()
    {
        var changes = new List<FoundChange>(newest.Count);
        while (newest.TryDequeue(out var change, out _))
            changes.Add(change);
        return changes;
    }

    public int Collect(in KeyHistory history, byte[] key, KeyDirectory directory)
    {
        var name = directory.HoldsNamespaces ? NameOf(key) : directory.Namespace;
        if (history.LastRevision <= Overflow || (request.Namespace.Length > 0 && request.Namespace != name))
            return 0;
        var workBefore = deletions.Work;
        return Collect(new(history, directory, name, keys++)) + (int)(deletions.Work - workBefore);
    }

    /// <summary>Returns the last segment of a key, truncated so that a page of long keys needs little memory.</summary>
    public static string NameOf(byte[] key)
    {
        var name = key.AsSpan(KeyScanner.DirectoryOf(key).Length);
        return Encoding.UTF8.GetString(name[..Math.Min(name.Length, KubernetesKey.MaxNameLength)]);
    }

    int Collect(ChangedKey key)
    {
        var history = key.History;
        var work = 2;
        var firstUpdate = key.Directory.IsHeartbeat ? 0 : history.FirstUpdate;
        var containers = ContainerDeletions(key);
        Deletion[]? own = null;
        for (var i = history.LastAt(until); i >= 0 && history.RevisionAt(i) > Math.Max(after, Overflow); i--, work++)
        {
            var change = Classify(key, i, containers, ref own);
            if (request.Lists(change.Type))
                Add(change);
            else if (i > firstUpdate && containers.Length == 0)
                i = firstUpdate;
        }
        return work;
    }

    /// <summary>
    /// A list for one namespace lacks the CRD, so its objects appear there as deletions of their own.
    /// </summary>
    Deletion[] ContainerDeletions(ChangedKey key) =>
        key.Directory is { IsHeartbeat: false, Resource: { } resource, Prefix: var prefix }
            ?
            [
                .. key.Namespace.Length > 0 ? deletions.OfNamespace(prefix, key.Namespace) : [],
                .. resource.IsCustom && request.Namespace.Length == 0 ? deletions.OfDefinition(prefix, resource) : [],
            ]
            : [];

    void Add(FoundChange change)
    {
        if (newest.Count < maxChanges)
            newest.Enqueue(change, change.Revision);
        else
            Overflow = Math.Max(Overflow, newest.EnqueueDequeue(change, change.Revision).Revision);
    }

    /// <param name="own">The object's own deletions. They are found on demand, because that reads values.</param>
    FoundChange Classify(ChangedKey key, int index, Deletion[] containers, ref Deletion[]? own)
    {
        var revision = key.History.RevisionAt(index);
        if (key.Directory.IsHeartbeatAt(key.History, index) || temporary.Contains(key.Directory, revision))
            return new(key, index, GroupType.Heartbeats);
        var isLoss = key.History.IsDeletion(index) && key.Directory.Resource is not { IsEphemeral: true };
        var change = new FoundChange(key, index, isLoss ? GroupType.Deletions : GroupType.Writes);
        foreach (var deletion in containers)
            if (deletion.Contains(revision))
                return change.CausedBy(deletion, isOwn: key.Directory.HoldsNamespaces);
        if (key.Directory is { Resource.IsEphemeral: false, HoldsNamespaces: false })
            foreach (var deletion in own ??= deletions.Of(key))
                if (deletion.Contains(revision))
                    return change.CausedBy(deletion, isOwn: true);
        return change;
    }
}
