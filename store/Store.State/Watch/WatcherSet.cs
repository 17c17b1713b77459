using Store.Raft;
using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>Indexes the watchers of one stream by ID and by range.</summary>
sealed class WatcherSet
{
    static readonly Comparer<Watcher> StartOrder = Comparer<Watcher>.Create(
        static (a, b) => (a.Next.Value, a.Id).CompareTo((b.Next.Value, b.Id))
    );

    readonly Dictionary<long, Watcher> byId = new(capacity: 1, SeededHash.Comparer);
    readonly RangeIndex<WatcherGroup> groups = new();

    /// <summary>The watchers that start at a future revision, ordered by start revision.</summary>
    readonly SortedSet<Watcher> startInFuture = new(StartOrder);

    /// <summary>The groups that have lost their last watcher. A new watcher may have joined them since.</summary>
    readonly List<WatcherGroup> emptyGroups = [];

    long nextId;

    public int Count => byId.Count;

    /// <inheritdoc cref="WatchStream.WatcherBytes"/>
    public long Bytes { get; private set; }

    public Dictionary<long, Watcher>.ValueCollection All => byId.Values;

    /// <summary>The watchers that have their own cursor. Only this class modifies the list.</summary>
    public List<Watcher> CatchingUp { get; } = [];

    /// <summary>The latest start revision that is in the future, or <c>null</c> if there is none.</summary>
    public Revision? LatestFutureStart => startInFuture.Max?.Next;

    public Watcher? Find(long id) => byId.GetValueOrDefault(id);

    public bool HasGroup(WatchRange range) => groups.Find(range) is not null;

    public bool StartsAfter(Watcher watcher, Revision revision) =>
        startInFuture.Contains(watcher) && watcher.Next > revision;

    /// <summary>Appends the groups whose range contains the key.</summary>
    public void Match(ReadOnlySpan<byte> key, List<WatcherGroup> matched) => groups.Match(key, matched);

    /// <param name="published">The current revision.</param>
    public Watcher Add(WatchSpec spec, Revision published)
    {
        var id = spec.RequestedId != 0 ? spec.RequestedId : NextFreeId();
        var start = spec.Start == 0 ? published.Next : new Revision(spec.Start);
        var watcher = new Watcher(id, spec, GroupOf(spec.Range), start) { CatchingUp = start <= published };
        watcher.Group.Watchers.Add(watcher);
        byId.Add(id, watcher);
        Bytes += watcher.Bytes;
        if (watcher.CatchingUp)
        {
            CatchingUp.Add(watcher);
            watcher.Group.CatchingUp++;
        }
        if (spec.Start > published.Value)
            startInFuture.Add(watcher);
        return watcher;
    }

    /// <summary>Removes a watcher. Its group remains until <see cref="RemoveEmptyGroups"/> is called.</summary>
    public void Remove(Watcher watcher)
    {
        Invariant.Require(byId.Remove(watcher.Id) && watcher.Group.Watchers.Remove(watcher));
        Bytes -= watcher.Bytes;
        startInFuture.Remove(watcher);
        if (watcher.CatchingUp)
        {
            CatchingUp.Remove(watcher);
            watcher.Group.CatchingUp--;
        }
        if (watcher.Group.Watchers.Count == 0)
            emptyGroups.Add(watcher.Group);
    }

    /// <summary>
    /// Removes all watchers in bulk. Removing them one at a time would take an hour for a million watchers on the same
    /// range.
    /// </summary>
    public void Clear()
    {
        foreach (var group in byId.Values.Select(watcher => watcher.Group).Distinct())
        {
            group.Watchers.Clear();
            emptyGroups.Add(group);
        }
        byId.Clear();
        CatchingUp.Clear();
        startInFuture.Clear();
        Bytes = 0;
    }

    /// <summary>Removes the groups without watchers, and unsubscribes the stream from their ranges.</summary>
    public void RemoveEmptyGroups(WatchHub hub, WatchStream stream)
    {
        foreach (var group in emptyGroups)
        {
            if (group.Watchers.Count > 0 || groups.Find(group.Range) != group)
                continue;
            groups.Remove(group.Range);
            hub.Unsubscribe(stream, group.Range);
        }
        emptyGroups.Clear();
    }

    /// <summary>Switches the watchers whose cursor is past the revision to the stream's shared cursor.</summary>
    public void MarkSynced(Revision position)
    {
        foreach (var watcher in CatchingUp)
        {
            if (watcher.Next <= position)
                continue;
            watcher.CatchingUp = false;
            watcher.Group.CatchingUp--;
        }
        CatchingUp.RemoveAll(static watcher => !watcher.CatchingUp);
    }

    /// <summary>Records that the start revisions up to the given revision are no longer in the future.</summary>
    public void MarkStarted(Revision delivered)
    {
        while (startInFuture.Min is { } first && first.Next <= delivered)
            startInFuture.Remove(first);
    }

    WatcherGroup GroupOf(WatchRange range)
    {
        if (groups.Find(range) is { } known)
            return known;
        var group = new WatcherGroup(range);
        groups.Add(range, group);
        return group;
    }

    long NextFreeId()
    {
        while (byId.ContainsKey(nextId))
            nextId++;
        return nextId++;
    }
}
