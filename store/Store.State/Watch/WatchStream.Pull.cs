using Store.Raft;
using Store.State.Mvcc;

namespace Store.State.Watch;

public sealed partial class WatchStream
{
    /// <summary>
    /// The maximum total size, in bytes, of the previous values that are kept in memory until their events are
    /// serialized. Values beyond this limit are reloaded during serialization.
    /// </summary>
    const int MaxPreviousBytes = 1 << 20;

    /// <summary>The memory used by one event in a watcher group's list, in bytes.</summary>
    const int MatchBytes = 48;

    readonly List<WatcherGroup> matched = [];
    readonly List<WatcherGroup> touched = [];
    long maxPullBytes;
    long matchBytes;
    IncompleteRevision? incomplete;

    /// <summary>
    /// The total size, in bytes, of the previous values that the current <see cref="Pull"/> call has read from the
    /// storage engine.
    /// </summary>
    long loadedBytes;

    /// <summary>The memory used by the events that the last <see cref="Pull"/> call returned, in bytes.</summary>
    public long PulledBytes { get; private set; }

    /// <summary>
    /// The size in bytes of the batch that the last <see cref="Pull"/> call postponed for exceeding the size limit, or
    /// zero if no batch was postponed.
    /// </summary>
    public long PostponedBytes { get; private set; }

    /// <summary>
    /// Whether a single revision matches too many overlapping watchers to be delivered. The stream must then be closed.
    /// </summary>
    public bool IsOverloaded => matchBytes > limits.MaxMatchBytes;

    /// <summary>
    /// Returns whether the next <see cref="Pull"/> reads from disk, in which case its events are not shared with other
    /// streams.
    /// </summary>
    public bool ReadsDisk(IEventHistory history)
    {
        if (IsOnDisk(next, history))
            return true;
        foreach (var watcher in catchingUp)
            if (IsOnDisk(watcher.Next, history))
                return true;
        return false;
    }

    bool IsOnDisk(Revision from, IEventHistory history) => from <= position && !history.InMemory(from);

    /// <summary>
    /// Appends the next responses to send, in order. Returns <c>true</c> if more responses are available and the caller
    /// should call again. Returns <c>false</c> if the stream is idle until the next <see cref="Wake"/>.
    /// </summary>
    /// <param name="history">
    /// The event history, which must be at least as recent as the last call to <see cref="Advance"/>.
    /// </param>
    /// <param name="maxBytes">
    /// The size limit for one batch. A batch is postponed to a later call if it exceeds the limit or if one of its
    /// events exceeds half of the limit. This way, a stream retains no events while it waits for memory.
    /// </param>
    public bool Pull(IEventHistory history, List<WatchReply> replies, long maxBytes = long.MaxValue)
    {
        (maxPullBytes, PulledBytes, PostponedBytes, matchBytes, loadedBytes) = (maxBytes, 0, 0, 0, 0);
        PullControlReplies(replies);
        // Read this once and before any events. A revision that was already published cannot become incomplete.
        incomplete = history.Incomplete;
        if (CanPullLive)
            PullLive(history, replies);
        if (catchingUp.Count > 0)
            PullHistorical(history, replies);
        RespondToProgressRequests(replies);
        if (progressDue)
            NotifyProgress(replies);
        return CanPullLive || (catchingUp.Count > 0 && !IsHeld(catchingUp.Min(watcher => watcher.Next), true));
    }

    bool CanPullLive => next <= position && !IsHeld(next, forCatchingUp: false);

    bool IsHeld(Revision from, bool forCatchingUp) => from <= position && from > LastDeliverable(from, forCatchingUp);

    /// <summary>
    /// Returns the last revision that a batch may contain. A batch stops before an incomplete revision that one of its
    /// watchers may need, because the events of a revision are delivered together.
    /// </summary>
    Revision LastDeliverable(Revision from, bool forCatchingUp) =>
        incomplete is { } sliced
        && from <= sliced.Revision
        && sliced.Revision <= position
        && watchers.Values.Any(watcher =>
            watcher.CatchingUp == forCatchingUp
            && watcher.Next <= sliced.Revision
            && sliced.Keys.Overlaps(new KeyRange(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd))
        )
            ? new(sliced.Revision.Value - 1)
            : position;

    /// <summary>Appends the responses to create and cancel requests, without reading any events.</summary>
    public void PullControlReplies(List<WatchReply> replies)
    {
        replies.AddRange(controlReplies);
        controlReplies.Clear();
    }

    void PullLive(IEventHistory history, List<WatchReply> replies)
    {
        // A compaction immediately after a write does not cancel synced watchers, because recent events are still
        // served from memory.
        if (ReadBatch(history, next, false, replies) is { } last)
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
    void PullHistorical(IEventHistory history, List<WatchReply> replies)
    {
        CancelCompacted(history, Revision.None, forCatchingUp: true, replies);
        if (catchingUp.Count == 0)
            return;
        reportedRevision = Max(reportedRevision, position);
        var from = catchingUp.Min(watcher => watcher.Next);
        if (from <= LastDeliverable(from, forCatchingUp: true))
        {
            // The result is null if a compaction has just occurred. The next pull cancels the affected watchers.
            if (ReadBatch(history, from, true, replies) is not { } last)
                return;
            foreach (var watcher in catchingUp)
                watcher.Next = Max(watcher.Next, last.Next);
        }
        foreach (var watcher in catchingUp.Where(watcher => watcher.Next > position))
            CatchUp(watcher);
        catchingUp.RemoveAll(watcher => !watcher.CatchingUp);
    }

    static void CatchUp(Watcher watcher)
    {
        watcher.CatchingUp = false;
        watcher.Group.CatchingUp--;
    }

    /// <summary>
    /// Reads one batch of events, starting at <paramref name="from"/>. A batch serves either the synced watchers or the
    /// watchers that are catching up. Returns the last revision processed, or <c>null</c> if the start revision has
    /// been compacted.
    /// </summary>
    Revision? ReadBatch(IEventHistory history, Revision from, bool forCatchingUp, List<WatchReply> replies)
    {
        var last = Min(
            LastDeliverable(from, forCatchingUp),
            new(history.AfterGap(from).Value + limits.MaxBatchRevisions - 1)
        );
        if (history.Read(from, last) is not { } changes)
            return null;
        // The read has pinned the rows on disk, so this check detects any tenant whose rows were deleted before that.
        if (!history.InMemory(from))
            CancelCompacted(history, from, forCatchingUp, replies);
        var (bytes, largest, scanned, matchBytesBefore) = (0L, 0L, 0, matchBytes);
        foreach (var change in changes)
        {
            for (var i = 0; i < change.Events.Count && !IsOverloaded; i++)
            {
                var size = Collect(change.Events[i], history, forCatchingUp);
                (bytes, largest) = (bytes + size, Math.Max(largest, size));
            }
            scanned += change.Events.Count;
            if (
                bytes < limits.MaxBatchBytes
                && scanned < limits.MaxBatchChanges
                && matchBytes < limits.MaxMatchBytes / 8
            )
                continue;
            last = change.Revision;
            break;
        }
        maySkip = bytes < limits.MaxBatchBytes;
        bytes += matchBytes - matchBytesBefore;
        if (bytes > maxPullBytes || largest > maxPullBytes / 2 || IsOverloaded)
            return Postpone(from, bytes);
        PulledBytes += bytes;
        foreach (var group in touched)
            Emit(group, forCatchingUp, replies);
        touched.Clear();
        return last;
    }

    /// <summary>
    /// Discards the current batch so that it is read again later. Returns the revision before the batch.
    /// </summary>
    Revision Postpone(Revision from, long bytes)
    {
        foreach (var group in touched)
            group.Found = null;
        touched.Clear();
        PostponedBytes = Math.Max(PostponedBytes, bytes);
        return new(from.Value - 1);
    }

    /// <summary>
    /// Adds the change to the watcher groups that watch its key. Returns the number of bytes added to the batch.
    /// </summary>
    long Collect(StoredEvent stored, IEventHistory history, bool forCatchingUp)
    {
        matched.Clear();
        groups.Match(stored.Key.Span, matched);
        WatchEvent? change = null;
        foreach (var group in matched)
        {
            if (!group.Has(forCatchingUp))
                continue;
            if (group.Found is null)
            {
                group.Found = [];
                touched.Add(group);
            }
            change ??= WithPrevious(stored, history, forCatchingUp);
            group.Found.Add(change.Value);
            matchBytes += MatchBytes;
        }
        return change is { } added ? stored.KeyValue.Length + (stored.Previous?.Length ?? added.PreviousBytes) : 0;
    }

    /// <summary>
    /// Attaches the previous value to an event. A watcher that is catching up receives no previous value for a
    /// compacted revision, even if the value is still in memory.
    /// </summary>
    WatchEvent WithPrevious(StoredEvent stored, IEventHistory history, bool forCatchingUp)
    {
        if (stored.IsCreate || forCatchingUp && stored.Id.Main <= history.CompactedIn(stored.Key.Span, []))
            return new(stored, null);
        if (stored.Previous is not null || !matched.Exists(static group => group.Watchers.Exists(w => w.PrevKv)))
            return new(stored, stored.Previous);
        var change = new WatchEvent(stored, history.Previous(stored));
        // A single revision can delete every key, so its previous values can be as large as the entire store.
        loadedBytes += change.PreviousBytes;
        return loadedBytes > Math.Min(MaxPreviousBytes, maxPullBytes / 2) ? change.WithoutPrevious(history) : change;
    }

    void Emit(WatcherGroup group, bool forCatchingUp, List<WatchReply> replies)
    {
        var found = group.Found!;
        group.Found = null;
        foreach (var watcher in group.Watchers)
        {
            if (watcher.CatchingUp != forCatchingUp)
                continue;
            var accepted =
                watcher.Filter == WatchFilter.None && watcher.Next <= found[0].Stored.Id.Main
                    ? found
                    : found.FindAll(change => watcher.Accepts(change.Stored));
            if (accepted.Count == 0)
                continue;
            watcher.Quiet = false;
            // As in etcd, the header revision is the event's revision for a synced watcher and the current revision for
            // a watcher that is catching up. In both cases, the header revision never decreases.
            var revision = forCatchingUp ? position : accepted[^1].Stored.Id.Main;
            replies.Add(
                new(WatchReplyKind.Events, watcher.Id, revision)
                {
                    Events = accepted,
                    WithPrevious = watcher.PrevKv,
                    MayFragment = watcher.Fragment,
                }
            );
        }
    }

    /// <summary>Cancels the watchers that still need a revision below the compaction point of their range.</summary>
    /// <param name="from">The revision before which all events have been delivered.</param>
    void CancelCompacted(IEventHistory history, Revision from, bool forCatchingUp, List<WatchReply> replies)
    {
        Watcher[] candidates = forCatchingUp ? [.. catchingUp] : [.. watchers.Values.Where(each => !each.CatchingUp)];
        foreach (var watcher in candidates)
        {
            var compacted = history.CompactedIn(watcher.Group.Range.Key, watcher.Group.Range.RangeEnd);
            if (Max(from, watcher.Next) < compacted)
                CancelCompacted(watcher, compacted, replies);
        }
    }

    void CancelCompacted(Watcher watcher, Revision compacted, List<WatchReply> replies)
    {
        Drop(watcher);
        // The header revision must not be below the compaction revision, because the client may use it for its next
        // read.
        replies.Add(
            new(WatchReplyKind.Compacted, watcher.Id, Max(position, compacted)) { CompactRevision = compacted }
        );
    }

    /// <summary>Returns the revision up to which all watchers have received their events.</summary>
    Revision DeliveredRevision()
    {
        var first = next;
        foreach (var watcher in catchingUp)
            first = first < watcher.Next ? first : watcher.Next;
        return Max(Revision.None, new(Math.Min(first.Value - 1, position.Value)));
    }

    void RespondToProgressRequests(List<WatchReply> replies)
    {
        if (progressRequests.Count == 0)
            return;
        var delivered = DeliveredRevision();
        if (delivered < reportedRevision || startInFuture.Max is { } last && last.Next > delivered)
            return;
        var completed = progressRequests.TakeWhile(revision => revision <= delivered).Count();
        for (var i = 0; i < completed; i++)
            replies.Add(new(WatchReplyKind.Progress, WatchReply.NoWatcher, delivered));
        progressRequests.RemoveRange(0, completed);
    }

    /// <summary>
    /// Sends periodic progress notifications. Watchers that are lagging or that start at a future revision are skipped
    /// until the next notification interval.
    /// </summary>
    void NotifyProgress(List<WatchReply> replies)
    {
        progressDue = false;
        foreach (var watcher in watchers.Values)
        {
            if (!watcher.ProgressNotify)
                continue;
            if (watcher.Quiet && !watcher.CatchingUp && next > position && !StartsLater(watcher))
                replies.Add(new(WatchReplyKind.Progress, watcher.Id, position));
            watcher.Quiet = true;
        }
    }

    bool StartsLater(Watcher watcher) => startInFuture.Contains(watcher) && watcher.Next > position;

    static Revision Max(Revision a, Revision b) => a > b ? a : b;
}
