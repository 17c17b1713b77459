using Google.Protobuf;
using Store.Kubernetes.Deletions;
using static Store.History.Activity.ActivityPage;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>The changes of one group, newest first.</summary>
sealed class PendingGroup<T>(long lastTimeMs)
    where T : IListedChange
{
    public List<T> Changes { get; } = [];

    public long LastTimeMs { get; } = lastTimeMs;

    public long FirstTimeMs { get; set; } = lastTimeMs;

    /// <summary>
    /// The period in which the changes or their causes began. The consequences of a deletion can last longer.
    /// </summary>
    public (long FirstMs, long LastMs) Causes { get; set; } = (long.MaxValue, long.MinValue);

    /// <summary>The revision of the first change or cause.</summary>
    public long FirstRevision { get; set; } = long.MaxValue;

    /// <summary>The highest <see cref="IListedChange.Written"/> of the changes.</summary>
    public long Written { get; set; }

    public bool IsTruncated { get; set; }

    /// <summary>Returns whether one revision has the deleted versions of this group and of another change.</summary>
    public bool SharesRestorePoint(T change) =>
        Math.Max(Written, change.Written) < Math.Min(FirstRevision, change.FirstRevision);
}

/// <summary>The limits of a group.</summary>
static class ActivityPage
{
    /// <summary>The pause that ends a group.</summary>
    public const long GapMs = 15_000;

    /// <summary>
    /// The number of times that the deletions of one prefix or namespace are divided for their restore points. Without
    /// a limit, a queue or a lock would fill the page with one group for each of its keys.
    /// </summary>
    public const int MaxDivisions = 8;
}

/// <summary>Divides changes into groups, newest first, and decides where the page ends.</summary>
/// <remarks>
/// A page ends between two revisions, so the next page needs no state other than a revision. A group of writes may
/// continue on the next page. A deletion is kept whole if possible, because its start is the point to restore.
/// </remarks>
sealed class ActivityPage<T>(int limit)
    where T : IListedChange
{
    /// <summary>The duration after which a continuous group is divided.</summary>
    const long MaxDurationMs = 10 * 60_000;

    /// <summary>The factor by which a page may exceed its limit to complete deletions.</summary>
    const int MaxExtension = 5;

    /// <summary>
    /// The pause that separates two deletions of plain keys. Times are recorded about once a second, so a shorter
    /// one would divide the deletions of a loop.
    /// </summary>
    const long KeyDeletionGapMs = 1_500;

    /// <summary>The revisions that deleted several keys.</summary>
    readonly HashSet<long> batches = [];
    readonly Dictionary<(GroupType, ByteString, bool, string, long), (PendingGroup<T> Group, int Divisions)> latest =
    [];
    readonly Dictionary<(ByteString Prefix, Deletion Deletion), PendingGroup<T>> byCause = [];

    /// <summary>The page cannot end until it has passed this revision and this time.</summary>
    (long Revision, long TimeMs) incomplete = (long.MaxValue, long.MaxValue);

    public List<PendingGroup<T>> Groups { get; } = [];

    /// <summary>The revision at which the next page starts, or 0 if no changes remain.</summary>
    public long NextRevision { get; private set; }

    /// <summary>Fills the page.</summary>
    /// <param name="changes">The changes, oldest first.</param>
    /// <param name="times">The time of each change, in Unix milliseconds.</param>
    /// <param name="overflow">The latest revision whose changes are not all included, or 0.</param>
    public ActivityPage<T> Fill(List<T> changes, long[] times, long overflow)
    {
        // An incomplete revision is left to the next page, unless it is the only one.
        var isOneRevision = changes is [.., var last] && last.Revision == overflow;
        NextRevision = isOneRevision ? overflow - 1 : overflow;
        var deletions = changes.Where(change => change.Type == GroupType.Deletions).Select(change => change.Revision);
        batches.UnionWith(
            deletions.Zip(deletions.Skip(1)).Where(pair => pair.First == pair.Second).Select(pair => pair.First)
        );
        for (var i = changes.Count - 1; i >= 0; i--)
        {
            var revision = changes[i].Revision;
            var timeMs = times[i];
            if (revision <= NextRevision)
                break;
            if (i < changes.Count - 1 && revision < changes[i + 1].Revision && CanEndBefore(revision, timeMs))
            {
                NextRevision = revision;
                break;
            }
            Add(changes[i], timeMs, changes[i].Deletion is { } cause ? times[IndexOf(changes, cause.First)] : timeMs);
        }
        foreach (var group in Groups)
            group.IsTruncated = isOneRevision || group.FirstRevision <= NextRevision;
        return this;
    }

    bool CanEndBefore(long revision, long timeMs) =>
        Groups.Count >= limit * MaxExtension
        || (Groups.Count >= limit && revision < incomplete.Revision && timeMs < incomplete.TimeMs);

    /// <param name="causeMs">The time at which the change's deletion began, or else its own time.</param>
    void Add(T change, long timeMs, long causeMs)
    {
        var prefix = change.Directory.Prefix;
        var deletion = change.Deletion;
        if (deletion is null || !byCause.TryGetValue((prefix, deletion), out var group))
            group = GroupFor(change, timeMs, causeMs);
        group.Changes.Add(change);
        group.FirstTimeMs = timeMs;
        group.Causes = (Math.Min(group.Causes.FirstMs, causeMs), Math.Max(group.Causes.LastMs, causeMs));
        group.FirstRevision = Math.Min(group.FirstRevision, change.FirstRevision);
        group.Written = Math.Max(group.Written, change.Written);
        if (deletion is not null)
        {
            byCause[(prefix, deletion)] = group;
            incomplete.Revision = Math.Min(incomplete.Revision, deletion.First);
        }
        if (change.Type == GroupType.Deletions)
            incomplete.TimeMs = timeMs - GapMs;
    }

    /// <summary>
    /// Deletions in quick succession share a group, because one command, such as helm uninstall, made them. That of a
    /// Namespace or CRD, and one that is still pending, are important enough to be listed by name. A group is undone by
    /// restoring one revision, so it must not begin before a version that it deleted was written.
    /// </summary>
    PendingGroup<T> GroupFor(T change, long timeMs, long causeMs)
    {
        var directory = change.Directory;
        var alone = change.Deletion is { Resource.IsContainer: true } or { IsTerminating: true }
            ? change.Deletion.First
            : 0;
        var id = (change.Type, directory.Prefix, directory.Resource is null, change.Namespace, alone);
        var continues = latest.TryGetValue(id, out var last) && Continues(last.Group.Causes, causeMs);
        if (
            continues
            && (
                last.Divisions == MaxDivisions
                || (last.Group.SharesRestorePoint(change) && !IsSeparate(last.Group, change, timeMs))
            )
        )
            return last.Group;
        Groups.Add(new(timeMs));
        latest[id] = (Groups[^1], last.Divisions + (continues ? 1 : 0));
        return Groups[^1];
    }

    /// <summary>
    /// Plain keys have no garbage collector. A request that deletes several of them is a whole deletion, and single
    /// keys belong together only if they are deleted without a pause.
    /// </summary>
    bool IsSeparate(PendingGroup<T> later, T change, long timeMs) =>
        change is { Type: GroupType.Deletions, Directory.Resource: null }
        && change.FirstRevision != later.FirstRevision
        && (
            batches.Contains(change.Revision)
            || batches.Contains(later.FirstRevision)
            || later.FirstTimeMs - timeMs >= KeyDeletionGapMs
        );

    static bool Continues((long FirstMs, long LastMs) period, long timeMs) =>
        period.FirstMs - timeMs <= GapMs && timeMs - period.LastMs <= GapMs && period.LastMs - timeMs <= MaxDurationMs;

    /// <summary>Returns the index of the first change at or after a revision, which must exist.</summary>
    static int IndexOf(List<T> changes, long revision)
    {
        var (low, high) = (0, changes.Count - 1);
        while (low < high)
            if ((low + high) / 2 is var middle && changes[middle].Revision < revision)
                low = middle + 1;
            else
                high = middle;
        return low;
    }
}
