using Google.Protobuf;
using Store.Kubernetes.Deletions;
using Store.State.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>Reads the deleted objects, and links each change to the deletion that caused it.</summary>
/// <param name="changes">The changes, oldest first. <see cref="Apply"/> updates them.</param>
/// <param name="times">The time of each change, in Unix milliseconds.</param>
sealed class OwnerLinks(HistoryReader reader, List<FoundChange> changes, long[] times)
{
    /// <summary>
    /// The number of deletions that are examined, newest first. Older ones are listed as independent.
    /// </summary>
    public const int MaxObjects = 10_000;

    readonly List<FoundObject> objects = [];
    readonly DeletionCauses causes = new(ActivityPage.GapMs);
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
        causes.Assign();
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
        var directory = change.Key.Directory;
        var deleted = new DeletedObject(value)
        {
            Prefix = directory.Prefix,
            Resource = directory.Resource!,
            Scope = directory.Namespace,
            Name = ChangeCollector.NameOf(change.Key.History.Key),
            Start = change.IsCause ? change.Deletion!.First : change.Revision,
            TimeMs = timeMs,
            IsCause = change.IsCause,
            IsResolved = change is { Deletion: not null, IsCause: false } or { Type: GroupType.NamespaceDeletion },
            Cause = change.Deletion,
        };
        objects.Add(new(change, deleted));
        causes.Add(deleted);
    }

    /// <param name="Change">The last change of the object's deletion.</param>
    sealed record FoundObject(FoundChange Change, DeletedObject Deleted)
    {
        public Deletion? Cause => Deleted.Cause;

        public bool Includes(FoundChange change) =>
            Cause!.First <= change.Revision && change.Revision <= Change.Revision;
    }
}
