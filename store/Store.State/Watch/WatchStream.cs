using Store.Raft;
using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// Limits how much a watch stream reads in one batch. Apart from the transport's buffer, a slow client can keep at most
/// one batch in memory.
/// </summary>
public sealed record WatchLimits
{
    public static readonly WatchLimits Default = new();

    public int MaxBatchBytes { get; init; } = 64 << 10;

    /// <summary>
    /// The maximum total size, in bytes, of the event lists of all watchers in one batch. See
    /// <see cref="WatchStream.IsOverloaded"/>.
    /// </summary>
    public long MaxMatchBytes { get; init; } = long.MaxValue;
    public int MaxBatchRevisions { get; init; } = 1000;

    /// <summary>
    /// The maximum number of changes scanned per batch, including changes that match no watcher. A single revision can
    /// contain a hundred thousand changes.
    /// </summary>
    public int MaxBatchChanges { get; init; } = 2000;
}

/// <summary>
/// Manages the watchers of one client stream. Watchers do not buffer events. All synced watchers share one cursor. A
/// watcher that starts at a past revision has its own cursor until it has caught up. An instance must be used by a
/// single owner, and methods that access the hub require the hub's lock.
/// </summary>
/// <remarks>
/// The owner repeats the following steps while there is work to do:
/// <list type="number">
/// <item>While holding the hub's lock, call Create, Cancel and RequestProgress for the client's requests, and then call
/// Advance.</item>
/// <item>Call SkipUnchanged and Pull once, and write the responses as the client's flow control window allows. Waiting
/// for these writes applies backpressure to the loop.</item>
/// </list>
/// A watcher misses no events when it switches to the shared cursor. For example, suppose that a watcher with start
/// revision 10 is created at revision 50. From revision 51 onward, the hub marks the stream whenever a matching change
/// occurs. Advance then moves the stream to revision 60, and Pull reads batches until the watcher's cursor reaches 61.
/// Any matching change after revision 60 marks the stream again. That change is therefore delivered to all synced
/// watchers, which now include the new watcher.
/// </remarks>
public sealed partial class WatchStream
{
    /// <summary>
    /// The maximum number of pending progress requests. Further requests are merged into the most recent pending
    /// request.
    /// </summary>
    const int MaxProgressRequests = 128;

    static readonly Comparer<Watcher> StartOrder = Comparer<Watcher>.Create(
        static (a, b) => (a.Next.Value, a.Id).CompareTo((b.Next.Value, b.Id))
    );

    readonly WatchHub hub;
    readonly WatchLimits limits;
    readonly RangeIndex<WatcherGroup> groups = new();
    readonly Dictionary<long, Watcher> watchers = new(1);
    readonly List<Watcher> catchingUp = [];

    /// <summary>The watchers that start at a future revision, ordered by start revision.</summary>
    readonly SortedSet<Watcher> startInFuture = new(StartOrder);
    readonly List<WatcherGroup> emptyGroups = [];
    readonly List<Revision> progressRequests = new(0);
    readonly List<WatchReply> controlReplies = [];
    long nextId;
    int countedWatchers;
    int rollbacks;
    bool progressDue;

    /// <summary>
    /// The highest revision reported for the stream as a whole. Later progress responses must not report a lower
    /// revision.
    /// </summary>
    Revision reportedRevision;

    /// <summary>The hub's published revision at the last <see cref="Advance"/>.</summary>
    Revision position;

    /// <summary>
    /// The next revision to read for synced watchers. It is greater than <see cref="position"/> if they have no pending
    /// events.
    /// </summary>
    Revision next;

    /// <summary>Creates a stream and registers it with the hub.</summary>
    /// <param name="wake">
    /// Called when events may be available to pull. It runs while the hub's lock is held, so it must return
    /// immediately. Spurious calls are possible, but a wakeup is never missed.
    /// </param>
    public WatchStream(WatchHub hub, WatchLimits limits, Action wake)
    {
        this.hub = hub;
        this.limits = limits;
        Wake = wake;
        Reset();
        hub.Open(this);
    }

    internal Action Wake { get; }

    /// <summary>The index of this stream in the hub's list. Maintained by the hub.</summary>
    internal int Slot;

    /// <summary>
    /// The first revision since the last <see cref="Advance"/> call that has a change for one of the watchers. The hub
    /// sets this field.
    /// </summary>
    internal Revision Marked;

    /// <summary>The revision at which the hub wakes this stream. See <see cref="WatchHub.WakeAt"/>.</summary>
    internal Revision WakeAt;

    public int WatcherCount => watchers.Count;

    /// <summary>The approximate memory used by the watchers, in bytes.</summary>
    public long WatcherBytes { get; private set; }

    internal void Mark(Revision revision)
    {
        if (Marked != Revision.None)
            return;
        Marked = revision;
        Wake();
    }

    /// <summary>
    /// Creates a watcher. The response that confirms or rejects the request is sent before any of the watcher's events.
    /// Requires the hub's lock.
    /// </summary>
    public void Create(WatchSpec spec)
    {
        var rejection =
            spec.Start < 0 ? WatchRejection.NegativeStart
            : spec.Denied != StoreError.None ? WatchRejection.Denied
            : spec.Range.IsEmpty ? WatchRejection.EmptyRange
            : spec.RequestedId != 0 && watchers.ContainsKey(spec.RequestedId) ? WatchRejection.DuplicateId
            : WatchRejection.None;
        if (rejection != WatchRejection.None)
        {
            QueueControlReply(
                new(WatchReplyKind.Rejected, WatchReply.NoWatcher, hub.Published)
                {
                    Rejection = rejection,
                    Denied = spec.Denied,
                }
            );
            return;
        }

        var id = spec.RequestedId != 0 ? spec.RequestedId : NextFreeId();
        var start = spec.Start == 0 ? hub.Published.Next : new Revision(spec.Start);
        var watcher = new Watcher(id, spec, JoinGroup(spec.Range), start) { CatchingUp = start <= hub.Published };
        watcher.Group.Watchers.Add(watcher);
        watchers.Add(id, watcher);
        WatcherBytes += watcher.Bytes;
        if (watcher.CatchingUp)
        {
            catchingUp.Add(watcher);
            watcher.Group.CatchingUp++;
            maySkip = true;
        }
        if (spec.Start > hub.Published.Value)
            startInFuture.Add(watcher);
        QueueControlReply(new(WatchReplyKind.Created, id, hub.Published));
    }

    /// <summary>
    /// Cancels a watcher. Unknown IDs are ignored, and no events are sent after the acknowledgment. Requires the hub's
    /// lock.
    /// </summary>
    public void Cancel(long id)
    {
        if (!watchers.TryGetValue(id, out var watcher))
            return;
        Drop(watcher);
        QueueControlReply(new(WatchReplyKind.Canceled, id, hub.Published));
    }

    /// <summary>
    /// Requests a progress response. The response is sent once all watchers have received their events up to the
    /// current revision and no watcher starts at a future revision. It never overtakes events and is never dropped. A
    /// stream without watchers ignores the request. Requires the hub's lock.
    /// </summary>
    public void RequestProgress()
    {
        if (watchers.Count == 0)
            return;
        if (progressRequests.Count == MaxProgressRequests)
            progressRequests[^1] = hub.Published;
        else
            progressRequests.Add(hub.Published);
    }

    /// <summary>
    /// Signals that the progress notification interval has elapsed. The next <see cref="Pull"/> call notifies each
    /// watcher that has enabled progress notifications and has received no event during the interval.
    /// </summary>
    public void TickProgress() => progressDue = true;

    /// <summary>Advances the stream to the hub's latest published revision. Requires the hub's lock.</summary>
    public void Advance()
    {
        if (rollbacks != hub.Rollbacks)
            CancelAllAfterRollback();
        foreach (var group in emptyGroups)
        {
            if (group.Watchers.Count > 0 || groups.Find(group.Range) != group)
                continue;
            groups.Remove(group.Range);
            hub.Unsubscribe(this, group.Range);
        }
        emptyGroups.Clear();
        hub.WatcherCount += watchers.Count - countedWatchers;
        countedWatchers = watchers.Count;

        var wasSynced = next > position;
        position = hub.Published;
        if (wasSynced)
            (next, maySkip) = (Marked == Revision.None ? position.Next : Marked, true);
        Marked = Revision.None;

        var delivered = DeliveredRevision();
        while (startInFuture.Min is { } first && first.Next <= delivered)
            startInFuture.Remove(first);
        if (progressRequests.Count > 0 && startInFuture.Max is { } last)
            hub.WakeAt(this, last.Next);
    }

    /// <summary>
    /// Removes the stream and its watchers after the client has disconnected. Requires the hub's lock.
    /// </summary>
    public void Close()
    {
        DropAll();
        Advance();
        hub.Close(this);
    }

    /// <summary>
    /// Cancels all watchers after a rebuild has installed a state with a lower revision. The watchers may have received
    /// incorrect events, so they are canceled with a compaction error, which makes their clients relist. As in etcd,
    /// the reported compact_revision is never below the watcher's position, so a client that resumes from that revision
    /// does not receive an event twice.
    /// </summary>
    void CancelAllAfterRollback() => CancelAll(watcher => Max(watcher.Next, position.Next));

    /// <summary>
    /// Cancels all watchers with a compaction error, so that their clients list again. Requires the hub's lock.
    /// </summary>
    public void CancelAll(Revision compacted) => CancelAll(_ => compacted);

    void CancelAll(Func<Watcher, Revision> compacted)
    {
        foreach (var watcher in watchers.Values)
            controlReplies.Add(
                new(WatchReplyKind.Compacted, watcher.Id, hub.Published) { CompactRevision = compacted(watcher) }
            );
        DropAll();
        progressRequests.Clear();
        Reset();
    }

    void Reset()
    {
        rollbacks = hub.Rollbacks;
        position = reportedRevision = hub.Published;
        next = position.Next;
        Marked = Revision.None;
    }

    void QueueControlReply(WatchReply response)
    {
        controlReplies.Add(response);
        reportedRevision = Max(reportedRevision, response.Revision);
    }

    WatcherGroup JoinGroup(WatchRange range)
    {
        if (groups.Find(range) is { } known)
            return known;
        var group = new WatcherGroup(range);
        groups.Add(range, group);
        hub.Subscribe(this, range);
        return group;
    }

    long NextFreeId()
    {
        while (watchers.ContainsKey(nextId))
            nextId++;
        return nextId++;
    }

    /// <summary>
    /// Removes all watchers in bulk. Removing them one at a time would take an hour for a million watchers on the same
    /// range.
    /// </summary>
    void DropAll()
    {
        foreach (var group in watchers.Values.Select(watcher => watcher.Group).Distinct())
        {
            group.Watchers.Clear();
            emptyGroups.Add(group);
        }
        watchers.Clear();
        catchingUp.Clear();
        startInFuture.Clear();
        WatcherBytes = 0;
    }

    /// <summary>
    /// Removes the watcher from this stream. The hub is updated by the next call to <see cref="Advance"/>.
    /// </summary>
    void Drop(Watcher watcher)
    {
        Invariant.Require(watchers.Remove(watcher.Id) && watcher.Group.Watchers.Remove(watcher));
        WatcherBytes -= watcher.Bytes;
        startInFuture.Remove(watcher);
        if (watcher.CatchingUp)
        {
            catchingUp.Remove(watcher);
            watcher.Group.CatchingUp--;
        }
        if (watcher.Group.Watchers.Count == 0)
            emptyGroups.Add(watcher.Group);
    }
}
