using Store.Raft;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// Tracks which streams watch which keys, and wakes a stream when one of its keys changes. A write affects only the
/// streams with a matching watcher, and each <see cref="WatchStream"/> fetches its own events. This class is not
/// thread-safe. <c>WatchFeed</c> uses a single lock to protect all calls to this class and to the
/// <see cref="WatchStream"/> methods that require the hub's lock. All of these operations are short and perform no I/O.
/// </summary>
public sealed class WatchHub(Revision published)
{
    const int MinExactMatches = 1_000;
    static readonly Comparer<ReadOnlyMemory<byte>> KeyOrder = Comparer<ReadOnlyMemory<byte>>.Create(
        static (a, b) => a.Span.SequenceCompareTo(b.Span)
    );

    readonly RangeIndex<List<WatchStream>> subscribers = new();
    readonly List<WatchStream> streams = [];
    readonly List<WatchStream> waiting = [];
    readonly List<List<WatchStream>> matched = [];
    Revision? incomplete;

    /// <summary>The latest revision of which the streams have been notified.</summary>
    public Revision Published { get; private set; } = published;

    /// <summary>The number of times that the state was replaced by a state with a lower revision.</summary>
    internal int Rollbacks { get; private set; }

    public int StreamCount => streams.Count;

    /// <summary>The total number of watchers, as of the last time each stream was processed.</summary>
    public int WatcherCount { get; internal set; }

    /// <summary>
    /// Publishes revision <paramref name="to"/> and wakes the streams that watch any key that has changed since the
    /// previous call. If those changes are not in memory, for example after a snapshot restore, all streams are woken
    /// and look for their own events. If the revision has decreased, the leader's state has replaced an incorrect local
    /// state, and all streams are reset.
    /// </summary>
    public void Publish(Revision to, IEventHistory history)
    {
        if (to < Published)
            RollBack(to);
        WakeIfCompleted(history.Incomplete?.Revision);
        if (to == Published)
            return;
        var from = Published.Next;
        Published = to;
        if (streams.Count > 0)
            NotifyStreams(from, to, history);
        if (waiting.Count > 0)
            WakeWaiting();
    }

    /// <summary>
    /// Wakes all streams when a sliced revision is complete, because some may have stopped before it.
    /// </summary>
    void WakeIfCompleted(Revision? latest)
    {
        if (incomplete is not null && incomplete != latest)
            foreach (var stream in streams)
                stream.Wake();
        incomplete = latest;
    }

    void RollBack(Revision at)
    {
        Published = at;
        Rollbacks++;
        foreach (var stream in streams)
            stream.Wake();
    }

    void NotifyStreams(Revision from, Revision to, IEventHistory history)
    {
        try
        {
            if (history.InMemory(from) && history.Read(from, to) is { } changes)
            {
                NotifyStreams(changes);
                return;
            }
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            // The events were just evicted from memory, and the copy on disk is corrupt. Wake all streams so that each
            // of them attempts the read and reports the error to its client.
        }
        foreach (var stream in streams)
            stream.Mark(from);
    }

    void NotifyStreams(IEnumerable<RevisionEvents> changes)
    {
        foreach (var change in changes)
            NotifyStreams(change);
    }

    /// <summary>
    /// Marks the streams that watch a key of the revision. The number of matches can be the product of its keys and the
    /// watchers, so once they outnumber the watchers, every stream that watches between its lowest and highest key is
    /// marked instead. That span lies within one tenant if the tenant made the change.
    /// </summary>
    void NotifyStreams(RevisionEvents change)
    {
        var events = change.Events;
        if (events is LargeRevision)
        {
            // The events have just been evicted from memory, and the hub must not read them from disk.
            foreach (var stream in streams)
                stream.Mark(change.Revision);
            return;
        }
        var matches = 0L;
        for (var i = 0; i < events.Count; i++)
        {
            if (matches > WatcherCount + MinExactMatches)
            {
                var keys = events.Select(each => each.Key);
                subscribers.MatchSpan(keys.Min(KeyOrder).Span, keys.Max(KeyOrder).Span, matched);
                MarkMatched(change.Revision);
                return;
            }
            subscribers.Match(events[i].Key.Span, matched);
            matches += MarkMatched(change.Revision);
        }
    }

    int MarkMatched(Revision revision)
    {
        var marks = 0;
        foreach (var group in matched)
        {
            marks += group.Count;
            foreach (var stream in group)
                stream.Mark(revision);
        }
        matched.Clear();
        return marks;
    }

    void WakeWaiting()
    {
        for (var i = waiting.Count - 1; i >= 0; i--)
        {
            var stream = waiting[i];
            if (stream.WakeAt > Published)
                continue;
            waiting.RemoveAt(i);
            stream.WakeAt = Revision.None;
            stream.Wake();
        }
    }

    internal void Open(WatchStream stream)
    {
        stream.Slot = streams.Count;
        streams.Add(stream);
    }

    internal void Close(WatchStream stream)
    {
        Invariant.Require(streams[stream.Slot] == stream);
        var last = streams[^1];
        streams[stream.Slot] = last;
        last.Slot = stream.Slot;
        streams.RemoveAt(streams.Count - 1);
        waiting.Remove(stream);
    }

    internal void Subscribe(WatchStream stream, WatchRange range)
    {
        if (subscribers.Find(range) is { } others)
            others.Add(stream);
        else
            subscribers.Add(range, new(1) { stream });
    }

    internal void Unsubscribe(WatchStream stream, WatchRange range)
    {
        var streamsOfRange = subscribers.Find(range);
        Invariant.Require(streamsOfRange is not null && streamsOfRange.Remove(stream));
        if (streamsOfRange.Count == 0)
            subscribers.Remove(range);
    }

    /// <summary>Wakes the stream when the state reaches the revision, even if none of its keys changed.</summary>
    internal void WakeAt(WatchStream stream, Revision revision)
    {
        if (stream.WakeAt == Revision.None)
            waiting.Add(stream);
        stream.WakeAt = revision;
    }
}
