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
    /// The maximum number of changes scanned per batch, including changes that match no watcher.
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
public sealed class WatchStream
{
    readonly WatchHub hub;
    readonly WatcherSet watchers = new();
    readonly WatchBatch batch;
    readonly WatchCursors cursors;
    readonly WatchProgress progress;
    readonly List<WatchReply> controlReplies = [];

    /// <summary>The number of this stream's watchers that the hub's total includes.</summary>
    int countedWatchers;

    /// <summary>The hub's number of rollbacks when the stream was last reset.</summary>
    int rollbacks;

    /// <summary>Creates a stream and registers it with the hub.</summary>
    /// <param name="wake">
    /// Called when events may be available to pull. It runs while the hub's lock is held, so it must return
    /// immediately. Spurious calls are possible, but a wakeup is never missed.
    /// </param>
    public WatchStream(WatchHub hub, WatchLimits limits, Action wake)
    {
        this.hub = hub;
        batch = new WatchBatch(watchers, limits);
        cursors = new WatchCursors(watchers, batch);
        progress = new WatchProgress(watchers, cursors);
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
    public long WatcherBytes => watchers.Bytes;

    /// <summary>The memory used by the events that the last <see cref="Pull"/> call returned, in bytes.</summary>
    public long PulledBytes => batch.PulledBytes;

    /// <summary>
    /// The size in bytes of the batch that the last <see cref="Pull"/> call postponed for exceeding the size limit, or
    /// zero if no batch was postponed.
    /// </summary>
    public long PostponedBytes => batch.PostponedBytes;

    /// <summary>
    /// Whether the last <see cref="Pull"/> call was quick, and postponed a batch because it has many matches or needs
    /// previous values from disk. The size of that batch is not known yet.
    /// </summary>
    public bool NeedsScan => batch.NeedsScan;

    /// <summary>
    /// Whether a single revision matches too many overlapping watchers to be delivered. The stream must then be closed.
    /// </summary>
    public bool IsOverloaded => batch.IsOverloaded;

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
        var rejection = Validate(spec);
        if (rejection != WatchRejection.None)
        {
            QueueControlReply(
                new WatchReply(WatchReplyKind.Rejected, WatchReply.NoWatcher, hub.Published)
                {
                    Rejection = rejection,
                    Denied = spec.Denied,
                }
            );
            return;
        }

        if (!watchers.HasGroup(spec.Range))
            hub.Subscribe(this, spec.Range);
        var watcher = watchers.Add(spec, hub.Published);
        if (watcher.CatchingUp)
            cursors.OnHistoricalWatcherAdded();
        QueueControlReply(new WatchReply(WatchReplyKind.Created, watcher.Id, hub.Published));
    }

    /// <summary>
    /// Cancels a watcher. Unknown IDs are ignored, and no events are sent after the acknowledgment. Requires the hub's
    /// lock.
    /// </summary>
    public void Cancel(long id)
    {
        if (watchers.Find(id) is not { } watcher)
            return;
        watchers.Remove(watcher);
        QueueControlReply(new WatchReply(WatchReplyKind.Canceled, id, hub.Published));
    }

    /// <summary>
    /// Cancels all watchers with a compaction error, so that their clients list again. Requires the hub's lock.
    /// </summary>
    public void CancelAll(Revision compacted) => CancelAll(_ => compacted);

    /// <summary>
    /// Requests a progress response. The response is sent once all watchers have received their events up to the
    /// current revision and no watcher starts at a future revision. It never overtakes events and is never dropped. A
    /// stream without watchers ignores the request. Requires the hub's lock.
    /// </summary>
    public void RequestProgress()
    {
        if (watchers.Count > 0)
            progress.Request(hub.Published);
    }

    /// <summary>
    /// Signals that the progress notification interval has elapsed. The next <see cref="Pull"/> call notifies each
    /// watcher that has enabled progress notifications and has received no event during the interval.
    /// </summary>
    public void TickProgress() => progress.ScheduleNotification();

    /// <summary>Advances the stream to the hub's latest published revision. Requires the hub's lock.</summary>
    public void Advance()
    {
        if (rollbacks != hub.Rollbacks)
            CancelAllAfterRollback();
        watchers.RemoveEmptyGroups(hub, this);
        hub.WatcherCount += watchers.Count - countedWatchers;
        countedWatchers = watchers.Count;

        cursors.Advance(hub.Published, firstChange: Marked);
        Marked = Revision.None;

        watchers.MarkStarted(cursors.DeliveredRevision());
        if (progress.HasRequests && watchers.LatestFutureStart is { } start)
            hub.WakeAt(this, start);
    }

    /// <summary>
    /// Returns whether the next <see cref="Pull"/> reads from disk, in which case its events are not shared with other
    /// streams.
    /// </summary>
    public bool ReadsDisk(IEventHistory history) => cursors.ReadsDisk(history);

    /// <summary>
    /// Moves the cursors that would read from disk to the first revision that changed their ranges. A watcher of a
    /// quiet range thus catches up without reading the events of all other ranges.
    /// </summary>
    public void SkipUnchanged(IEventHistory history) => cursors.SkipUnchanged(history);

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
    /// <param name="isQuick">Whether to postpone a batch that takes long. See <see cref="NeedsScan"/>.</param>
    /// <param name="scale">The factor for <see cref="WatchLimits.MaxBatchBytes"/>.</param>
    public bool Pull(
        IEventHistory history,
        List<WatchReply> replies,
        long maxBytes = long.MaxValue,
        bool isQuick = false,
        int scale = 1
    )
    {
        PullControlReplies(replies);
        batch.BeginPull(maxBytes, isQuick, scale);
        cursors.BeginPull(history);
        cursors.PullSynced(history, replies);
        if (cursors.PullCatchingUp(history, replies))
            progress.OnReported(cursors.Position);
        progress.Pull(replies);
        return cursors.HasMore;
    }

    /// <summary>Appends the responses to create and cancel requests, without reading any events.</summary>
    public void PullControlReplies(List<WatchReply> replies)
    {
        replies.AddRange(controlReplies);
        controlReplies.Clear();
    }

    /// <summary>
    /// Removes the stream and its watchers after the client has disconnected. Requires the hub's lock.
    /// </summary>
    public void Close()
    {
        watchers.Clear();
        Advance();
        hub.Close(this);
    }

    WatchRejection Validate(WatchSpec spec) =>
        spec.Start < 0 ? WatchRejection.NegativeStart
        : spec.Denied != StoreError.None ? WatchRejection.Denied
        : spec.Range.IsEmpty ? WatchRejection.EmptyRange
        : spec.RequestedId != 0 && watchers.Find(spec.RequestedId) is not null ? WatchRejection.DuplicateId
        : WatchRejection.None;

    /// <summary>
    /// Cancels all watchers after a rebuild has installed a state with a lower revision. The watchers may have received
    /// incorrect events, so they are canceled with a compaction error, which makes their clients relist. As in etcd,
    /// the reported compact_revision is never below the watcher's position, so a client that resumes from that revision
    /// does not receive an event twice.
    /// </summary>
    void CancelAllAfterRollback() => CancelAll(watcher => Revision.Max(watcher.Next, cursors.Position.Next));

    void CancelAll(Func<Watcher, Revision> compacted)
    {
        foreach (var watcher in watchers.All)
        {
            controlReplies.Add(
                new WatchReply(WatchReplyKind.Compacted, watcher.Id, hub.Published)
                {
                    CompactRevision = compacted(watcher),
                }
            );
        }
        watchers.Clear();
        Reset();
    }

    void Reset()
    {
        rollbacks = hub.Rollbacks;
        cursors.Reset(hub.Published);
        progress.Reset(hub.Published);
        Marked = Revision.None;
    }

    void QueueControlReply(WatchReply response)
    {
        controlReplies.Add(response);
        progress.OnReported(response.Revision);
    }
}
