using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// Matches a batch of changes against the watchers of one stream and builds the responses, within the stream's memory
/// limits. A batch serves either the synced watchers or the watchers that are catching up, so one pull has up to two.
/// </summary>
sealed class WatchBatch(WatcherSet watchers, WatchLimits limits)
{
    /// <summary>
    /// The maximum total size, in bytes, of the previous values that are kept in memory until their events are
    /// serialized. Values beyond this limit are reloaded during serialization.
    /// </summary>
    const int MaxPreviousBytes = 1 << 20;

    /// <summary>The memory used by one event in a watcher group's list, in bytes.</summary>
    const int BytesPerMatch = 48;

    /// <summary>The number of matches that take about a millisecond.</summary>
    const int MaxQuickMatches = 2_000;

    /// <summary>The groups that watch the key of the current change.</summary>
    readonly List<WatcherGroup> matched = [];

    /// <summary>The groups that have events in the current batch.</summary>
    readonly List<WatcherGroup> touched = [];

    /// <summary>The matches of the current batch, if it consists of a large revision.</summary>
    LargeRevisionMatches? large;
    bool overlapsTooOften;

    long maxPullBytes;

    /// <summary>The size of the events at which a batch of the current pull ends, in bytes.</summary>
    long fullBatchBytes;

    /// <summary>Whether the current pull must give up instead of taking long.</summary>
    bool isQuick;
    long matches;

    /// <summary>The size of the groups' event lists in the current pull, in bytes.</summary>
    long matchBytes;

    /// <summary>The value of <see cref="matchBytes"/> at the start of the current batch.</summary>
    long matchBytesBefore;

    /// <summary>The size of the previous values that the current pull has read from the engine, in bytes.</summary>
    long loadedBytes;

    /// <inheritdoc cref="WatchStream.PulledBytes"/>
    public long PulledBytes { get; private set; }

    /// <inheritdoc cref="WatchStream.PostponedBytes"/>
    public long PostponedBytes { get; private set; }

    /// <inheritdoc cref="WatchStream.IsOverloaded"/>
    public bool IsOverloaded => matchBytes > limits.MaxMatchBytes || overlapsTooOften;

    /// <inheritdoc cref="WatchStream.NeedsScan"/>
    public bool NeedsScan { get; private set; }

    public int MaxRevisions => limits.MaxBatchRevisions;

    public void BeginPull(long maxBytes, bool isQuick, int scale)
    {
        fullBatchBytes = (long)scale * limits.MaxBatchBytes;
        this.isQuick = isQuick;
        NeedsScan = false;
        maxPullBytes = maxBytes;
        matchBytes = 0;
        matches = 0;
        loadedBytes = 0;
        PulledBytes = 0;
        PostponedBytes = 0;
    }

    /// <summary>
    /// Collects the events of whole revisions until the changes end or a limit is reached. Call <see cref="Emit"/>
    /// next, unless the batch is postponed.
    /// </summary>
    public CollectedBatch Collect(IEnumerable<RevisionEvents> changes, IEventHistory history, bool forCatchingUp)
    {
        var eventBytes = 0L;
        var largestEvent = 0L;
        var scanned = 0;
        matchBytesBefore = matchBytes;
        Revision? stoppedAfter = null;
        foreach (var change in changes)
        {
            if (change.Events is LargeRevision events)
            {
                if (scanned == 0)
                    return Collect(new LargeRevisionMatches(change.Revision, events, history));
                stoppedAfter = new Revision(change.Revision.Value - 1);
                break;
            }
            for (var i = 0; i < change.Events.Count && !IsOverloaded && !NeedsScan; i++)
            {
                var size = Add(change.Events[i], history, forCatchingUp);
                eventBytes += size;
                largestEvent = Math.Max(largestEvent, size);
            }
            scanned += change.Events.Count;
            if (NeedsScan || ReachesLimit(eventBytes, scanned))
            {
                stoppedAfter = change.Revision;
                break;
            }
        }

        var bytes = eventBytes + matchBytes - matchBytesBefore;
        var isPostponed = bytes > maxPullBytes || largestEvent > maxPullBytes / 2 || IsOverloaded || NeedsScan;
        if (isPostponed)
            Discard(bytes);
        else
            PulledBytes += bytes;
        return new CollectedBatch(stoppedAfter, IsFull: eventBytes >= fullBatchBytes, isPostponed);
    }

    /// <summary>Appends one response for each watcher that accepts any of the collected events.</summary>
    /// <param name="position">The stream's current revision.</param>
    public void Emit(bool forCatchingUp, Revision position, List<WatchReply> replies)
    {
        if (large is not null)
            EmitLarge(large, forCatchingUp, position, replies);
        large = null;
        foreach (var group in touched)
        {
            var found = new SharedEvents(group.Found!);
            group.Found = null;
            foreach (var watcher in group.Watchers)
            {
                if (watcher.CatchingUp == forCatchingUp && found.For(watcher) is [.., var last] accepted)
                    EmitTo(watcher, accepted, last.Stored.Id.Main, position, replies);
            }
        }
        touched.Clear();
    }

    /// <summary>Collects a batch that consists of one large revision.</summary>
    CollectedBatch Collect(LargeRevisionMatches revision)
    {
        NeedsScan = isQuick;
        var fits = !NeedsScan && LargeRevision.MinBytes <= maxPullBytes;
        overlapsTooOften = fits && !revision.TryCollect(watchers, limits.MaxMatchBytes / BytesPerMatch);
        if (!fits || overlapsTooOften)
        {
            Discard(LargeRevision.MinBytes);
            return new CollectedBatch(revision.Revision, IsFull: false, IsPostponed: true);
        }
        large = revision;
        PulledBytes += LargeRevision.MinBytes;
        return new CollectedBatch(revision.Revision, IsFull: false, IsPostponed: false) { IsLarge = true };
    }

    void EmitLarge(LargeRevisionMatches revision, bool forCatchingUp, Revision position, List<WatchReply> replies)
    {
        foreach (var watcher in watchers.All)
        {
            if (watcher.CatchingUp == forCatchingUp && revision.For(watcher) is { } accepted)
                EmitTo(watcher, accepted, revision.Revision, position, replies);
        }
    }

    /// <param name="last">The revision of the last event.</param>
    static void EmitTo(
        Watcher watcher,
        IReadOnlyList<WatchEvent> accepted,
        Revision last,
        Revision position,
        List<WatchReply> replies
    )
    {
        watcher.Quiet = false;
        // As in etcd, the header revision is the event's revision for a synced watcher and the current revision for a
        // watcher that is catching up. In both cases, the header revision never decreases.
        var revision = watcher.CatchingUp ? position : last;
        replies.Add(
            new WatchReply(WatchReplyKind.Events, watcher.Id, revision)
            {
                Events = accepted,
                WithPrevious = watcher.PrevKv,
                MayFragment = watcher.Fragment,
            }
        );
    }

    bool ReachesLimit(long eventBytes, int scanned) =>
        eventBytes >= fullBatchBytes || scanned >= limits.MaxBatchChanges || matchBytes >= limits.MaxMatchBytes / 8;

    void Discard(long bytes)
    {
        foreach (var group in touched)
            group.Found = null;
        touched.Clear();
        PostponedBytes = NeedsScan ? 0 : Math.Max(PostponedBytes, bytes);
    }

    /// <summary>
    /// Adds the change to the watcher groups that watch its key. Returns the number of bytes added to the batch.
    /// </summary>
    long Add(StoredEvent stored, IEventHistory history, bool forCatchingUp)
    {
        matched.Clear();
        watchers.Match(stored.Key.Span, matched);
        matches += matched.Count;
        NeedsScan |= isQuick && matches > MaxQuickMatches;
        foreach (var group in matched)
        {
            if (group.Found is not null || !group.Has(forCatchingUp))
                continue;
            group.Found = [];
            group.NeedsPrevious = group.Watchers.Exists(static watcher => watcher.PrevKv);
            touched.Add(group);
        }
        WatchEvent? change = null;
        foreach (var group in matched)
        {
            if (group.Found is null)
                continue;
            change ??= WithPrevious(stored, history, forCatchingUp);
            // A batch that will be postponed only needs to be measured.
            if (matchBytes - matchBytesBefore <= maxPullBytes)
                group.Found.Add(change.Value);
            matchBytes += BytesPerMatch;
        }
        return change is { } added ? stored.KeyValue.Length + (stored.Previous?.Length ?? added.PreviousBytes) : 0;
    }

    /// <summary>
    /// Attaches the previous value to an event. A watcher that is catching up receives no previous value for a
    /// compacted revision, even if the value is still in memory.
    /// </summary>
    WatchEvent WithPrevious(StoredEvent stored, IEventHistory history, bool forCatchingUp)
    {
        if (stored.IsCreate || (forCatchingUp && stored.Id.Main <= history.CompactedIn(stored.Key.Span, [])))
            return new WatchEvent(stored, null);
        if (stored.Previous is not null || !matched.Exists(static group => group.NeedsPrevious))
            return new WatchEvent(stored, stored.Previous);
        NeedsScan = isQuick;
        var change = new WatchEvent(stored, NeedsScan ? null : history.Previous(stored));
        // A single revision can delete every key, so its previous values can be as large as the entire store.
        loadedBytes += change.PreviousBytes;
        return loadedBytes > Math.Min(MaxPreviousBytes, maxPullBytes / 2) ? change.WithoutPrevious(history) : change;
    }
}

/// <param name="StoppedAfter">The revision at which a limit was reached, or <c>null</c> if none was.</param>
/// <param name="IsFull">Whether the matching events reached the size limit of a batch.</param>
/// <param name="IsPostponed">Whether the batch was discarded for lack of memory, and must be read again.</param>
readonly record struct CollectedBatch(Revision? StoppedAfter, bool IsFull, bool IsPostponed)
{
    /// <summary>Whether the batch is a <see cref="LargeRevision"/>.</summary>
    public bool IsLarge { get; init; }
}
