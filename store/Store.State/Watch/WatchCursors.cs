using Store.Raft;
using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// Moves the cursors of one stream through the event history: the shared cursor of the synced watchers, and the cursor
/// of each watcher that is catching up. It cancels the watchers whose events have been compacted.
/// </summary>
sealed class WatchCursors(WatcherSet watchers, WatchBatch batch)
{
    /// <summary>The maximum number of watchers whose ranges <see cref="SkipUnchanged"/> looks up.</summary>
    const int MaxSkippingWatchers = 64;

    /// <summary>
    /// The next revision to read for synced watchers. It is greater than <see cref="Position"/> if they have no pending
    /// events.
    /// </summary>
    Revision next;

    /// <summary>
    /// Whether a lookup may save work. It does not after a previous lookup, or while the batches are full of matches.
    /// </summary>
    bool maySkip = true;

    /// <summary>The revision that was being applied in slices when the current pull started.</summary>
    IncompleteRevision? incomplete;

    /// <summary>The hub's published revision at the last <see cref="Advance"/>.</summary>
    public Revision Position { get; private set; }

    /// <summary>Whether the synced watchers have received all events up to <see cref="Position"/>.</summary>
    public bool IsSynced => next > Position;

    /// <summary>Whether another pull would make progress.</summary>
    public bool HasMore =>
        CanPullSynced || (watchers.CatchingUp.Count > 0 && !IsBlocked(OldestCatchingUp(), forCatchingUp: true));

    bool CanPullSynced => !IsSynced && !IsBlocked(next, forCatchingUp: false);

    public void Reset(Revision published)
    {
        Position = published;
        next = published.Next;
    }

    /// <param name="firstChange">The first revision after the position that has a matching change, or None.</param>
    public void Advance(Revision published, Revision firstChange)
    {
        var wasSynced = IsSynced;
        Position = published;
        if (!wasSynced)
            return;
        next = firstChange == Revision.None ? published.Next : firstChange;
        maySkip = true;
    }

    public void OnHistoricalWatcherAdded() => maySkip = true;

    /// <summary>Returns the revision up to which all watchers have received their events.</summary>
    public Revision DeliveredRevision()
    {
        var first = next;
        foreach (var watcher in watchers.CatchingUp)
            first = Revision.Min(first, watcher.Next);
        return Revision.Max(Revision.None, Revision.Min(new Revision(first.Value - 1), Position));
    }

    /// <inheritdoc cref="WatchStream.ReadsDisk"/>
    public bool ReadsDisk(IEventHistory history)
    {
        if (IsOnDisk(next, history))
            return true;
        foreach (var watcher in watchers.CatchingUp)
        {
            if (IsOnDisk(watcher.Next, history))
                return true;
        }
        return false;
    }

    /// <inheritdoc cref="WatchStream.SkipUnchanged"/>
    public void SkipUnchanged(IEventHistory history)
    {
        if (!maySkip || !ReadsDisk(history))
            return;
        maySkip = false;
        if (IsOnDisk(next, history) && watchers.Count <= MaxSkippingWatchers)
            SkipSynced(history);
        SkipCatchingUp(history);
    }

    /// <summary>Call this before reading any events. A published revision cannot become incomplete.</summary>
    public void BeginPull(IEventHistory history) => incomplete = history.Incomplete;

    public void PullSynced(IEventHistory history, List<WatchReply> replies)
    {
        if (!CanPullSynced)
            return;
        // A compaction immediately after a write does not cancel synced watchers, because recent events are still
        // served from memory.
        if (ReadBatch(history, next, forCatchingUp: false, replies) is { } last)
        {
            next = last.Next;
            return;
        }
        var compacted = history.Compacted;
        Invariant.Require(next < compacted);
        // Either the client fell behind the compaction revision, or this member installed a snapshot with a later
        // compaction revision. It is no longer possible to determine which watchers missed events.
        CancelCompacted(history, next, forCatchingUp: false, replies);
        next = compacted;
    }

    /// <summary>
    /// Reads historical events for watchers that are catching up. A watcher that needs a compacted revision is canceled
    /// even if the revision is still in memory. Otherwise the result would depend on which member serves the watch.
    /// </summary>
    /// <returns>Whether there was a watcher to serve, whose responses then report <see cref="Position"/>.</returns>
    public bool PullCatchingUp(IEventHistory history, List<WatchReply> replies)
    {
        if (watchers.CatchingUp.Count > 0)
            CancelCompacted(history, Revision.None, forCatchingUp: true, replies);
        if (watchers.CatchingUp.Count == 0)
            return false;
        var from = OldestCatchingUp();
        if (from <= LastDeliverable(from, forCatchingUp: true))
        {
            // The result is null if a compaction has just occurred. The next pull cancels the affected watchers.
            if (ReadBatch(history, from, forCatchingUp: true, replies) is not { } last)
                return true;
            foreach (var watcher in watchers.CatchingUp)
                watcher.Next = Revision.Max(watcher.Next, last.Next);
        }
        watchers.MarkSynced(Position);
        return true;
    }

    Revision OldestCatchingUp() => watchers.CatchingUp.Min(static watcher => watcher.Next);

    bool IsOnDisk(Revision from, IEventHistory history) => from <= Position && !history.InMemory(from);

    void SkipSynced(IEventHistory history) =>
        next = watchers
            .All.Where(watcher => !watcher.CatchingUp)
            .Select(watcher => FirstChange(history, watcher, Revision.Max(next, watcher.Next)))
            .Aggregate(Position.Next, Revision.Min);

    void SkipCatchingUp(IEventHistory history)
    {
        var onDisk = watchers.CatchingUp.Where(watcher => IsOnDisk(watcher.Next, history));
        foreach (var watcher in onDisk.Take(MaxSkippingWatchers))
            watcher.Next = Revision.Min(Position.Next, FirstChange(history, watcher, watcher.Next));
    }

    static Revision FirstChange(IEventHistory history, Watcher watcher, Revision from) =>
        history.FirstChangeIn(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd, from);

    /// <summary>Returns whether a cursor has events to read, but must wait for an incomplete revision.</summary>
    bool IsBlocked(Revision from, bool forCatchingUp) =>
        from <= Position && from > LastDeliverable(from, forCatchingUp);

    /// <summary>
    /// Returns the last revision that a batch may contain. A batch stops before an incomplete revision that one of its
    /// watchers may need, because the events of a revision are delivered together.
    /// </summary>
    Revision LastDeliverable(Revision from, bool forCatchingUp)
    {
        if (incomplete is not { } sliced || from > sliced.Revision || sliced.Revision > Position)
            return Position;
        foreach (var watcher in watchers.All)
        {
            if (watcher.CatchingUp != forCatchingUp || watcher.Next > sliced.Revision)
                continue;
            if (sliced.Keys.Overlaps(new KeyRange(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd)))
                return new Revision(sliced.Revision.Value - 1);
        }
        return Position;
    }

    /// <summary>
    /// Reads one batch of events, starting at <paramref name="from"/>. Returns the last revision processed, or
    /// <c>null</c> if the start revision has been compacted.
    /// </summary>
    Revision? ReadBatch(IEventHistory history, Revision from, bool forCatchingUp, List<WatchReply> replies)
    {
        var last = Revision.Min(
            LastDeliverable(from, forCatchingUp),
            new Revision(history.AfterGap(from).Value + batch.MaxRevisions - 1)
        );
        if (history.Read(from, last) is not { } changes)
            return null;
        // The read has pinned the rows on disk, so this check detects any tenant whose rows were deleted before that.
        if (!history.InMemory(from))
            CancelCompacted(history, from, forCatchingUp, replies);
        var collected = batch.Collect(changes, history, forCatchingUp);
        maySkip = !collected.IsFull;
        if (collected.IsPostponed)
            return new Revision(from.Value - 1);
        if (collected is { IsLarge: true, StoppedAfter: { } large })
            CancelCompacted(history, large, forCatchingUp, replies);
        batch.Emit(forCatchingUp, Position, replies);
        return collected.StoppedAfter ?? last;
    }

    /// <summary>Cancels the watchers that still need a revision below the compaction point of their range.</summary>
    /// <param name="from">The revision before which all events have been delivered.</param>
    void CancelCompacted(IEventHistory history, Revision from, bool forCatchingUp, List<WatchReply> replies)
    {
        Watcher[] candidates = forCatchingUp
            ? [.. watchers.CatchingUp]
            : [.. watchers.All.Where(watcher => !watcher.CatchingUp)];
        foreach (var watcher in candidates)
        {
            var compacted = history.CompactedIn(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd);
            if (Revision.Max(from, watcher.Next) >= compacted)
                continue;
            watchers.Remove(watcher);
            // The header revision must not be below the compaction revision, because the client may use it for its next
            // read.
            var header = Revision.Max(Position, compacted);
            replies.Add(new WatchReply(WatchReplyKind.Compacted, watcher.Id, header) { CompactRevision = compacted });
        }
    }
}
