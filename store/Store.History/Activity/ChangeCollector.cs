using System.Text;
using Google.Protobuf;
using Store.Protocol.History;
using Store.State.History;
using Store.State.Mvcc;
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
readonly record struct FoundChange(ChangedKey Key, int Index, GroupType Type, NamespaceDeletion? Deletion)
{
    public long Revision => Key.History.RevisionAt(Index);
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
    readonly NamespaceDeletions deletions = new(reader, RangeOf(request), after);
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
        var valuesRead = deletions.ValuesRead;
        var ofNamespace = name.Length > 0 && !directory.IsHeartbeat ? deletions.Of(directory.Prefix, name) : [];
        var work = Collect(new(history, directory, name, keys++), ofNamespace);
        return work + (deletions.ValuesRead - valuesRead) * KeyScanner.ValueWork;
    }

    /// <summary>Returns the last segment of a key, truncated so that a page of long keys needs little memory.</summary>
    public static string NameOf(byte[] key)
    {
        var name = key.AsSpan(KeyScanner.DirectoryOf(key).Length);
        return Encoding.UTF8.GetString(name[..Math.Min(name.Length, KubernetesKey.MaxNameLength)]);
    }

    int Collect(ChangedKey key, NamespaceDeletion[] ofNamespace)
    {
        var history = key.History;
        var work = 2;
        var firstUpdate = key.Directory.IsHeartbeat ? 0 : history.FirstUpdate;
        for (var i = history.LastAt(until); i >= 0 && history.RevisionAt(i) > Math.Max(after, Overflow); i--, work++)
        {
            var change = Classify(key, i, ofNamespace);
            if (IsListed(change.Type))
                Add(change);
            else if (i > firstUpdate && ofNamespace.Length == 0)
                i = firstUpdate;
        }
        return work;
    }

    void Add(FoundChange change)
    {
        if (newest.Count < maxChanges)
            newest.Enqueue(change, change.Revision);
        else
            Overflow = Math.Max(Overflow, newest.EnqueueDequeue(change, change.Revision).Revision);
    }

    bool IsListed(GroupType type) =>
        type switch
        {
            GroupType.Heartbeats => request.WithHeartbeats && !request.DeletionsOnly,
            GroupType.Writes => !request.DeletionsOnly,
            _ => true,
        };

    static FoundChange Classify(ChangedKey key, int index, NamespaceDeletion[] ofNamespace)
    {
        if (key.Directory.IsHeartbeatAt(key.History, index))
            return new(key, index, GroupType.Heartbeats, null);
        var revision = key.History.RevisionAt(index);
        foreach (var deletion in ofNamespace)
            if (deletion.First <= revision && revision <= deletion.Last)
                return new(key, index, GroupType.NamespaceDeletion, deletion);
        var isLoss = key.History.IsDeletion(index) && key.Directory.Resource is not { IsEphemeral: true };
        return new(key, index, isLoss ? GroupType.Deletions : GroupType.Writes, null);
    }

    static KeySpan RangeOf(ActivityRequest request) =>
        request.RangeEnd.Span switch
        {
            [] => new(request.Key, ByteString.CopyFrom([.. request.Key.Span, 0])),
            [0] => new(request.Key, null),
            _ => new(request.Key, request.RangeEnd),
        };
}
