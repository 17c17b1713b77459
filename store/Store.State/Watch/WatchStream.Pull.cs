using Store.Raft;

namespace Store.State;

public sealed partial class WatchStream
{
    /// <summary>Previous values that are held until their events are written; those of a larger revision are read again
    /// then.</summary>
    const int PreviousBytesMax = 1 << 20;

    /// <summary>An event in the list of one group of watchers.</summary>
    const int MatchBytes = 48;

    readonly List<WatcherGroup> matched = [];
    readonly List<WatcherGroup> touched = [];
    long pullBytesMax;
    long matchBytes;

    /// <summary>Previous values that this pull has read from the engine.</summary>
    long loadedBytes;

    /// <summary>Memory that the events of the last <see cref="Pull"/> keep alive.</summary>
    public long PulledBytes { get; private set; }

    /// <summary>The size of a piece that the last <see cref="Pull"/> left because of its limit; else zero.</summary>
    public long PostponedBytes { get; private set; }

    /// <summary>One revision matches so many overlapping watchers that it cannot be delivered. The stream has to
    /// end.</summary>
    public bool IsOverloaded => matchBytes > limits.MatchBytesMax;

    /// <summary>What the next <see cref="Pull"/> finds will be in memory for this stream alone.</summary>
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
    /// Says what is to be sent next, in order. True: there is more, take another turn; false: nothing until
    /// <see cref="Wake"/>.
    /// </summary>
    /// <param name="history">Of the view as of the last <see cref="Take"/> or newer.</param>
    /// <param name="bytesMax">A larger piece, or one with an event above half of this size, is left for a later call.
    /// A stream therefore keeps no events alive while it waits for memory.</param>
    public bool Pull(IEventHistory history, List<WatchAnswer> answers, long bytesMax = long.MaxValue)
    {
        (pullBytesMax, PulledBytes, PostponedBytes, matchBytes, loadedBytes) = (bytesMax, 0, 0, 0, 0);
        answers.AddRange(notices);
        notices.Clear();
        if (next <= position)
            PullLive(history, answers);
        if (catchingUp.Count > 0)
            PullFromPast(history, answers);
        AnswerMarkers(answers);
        if (progressDue)
            NotifyProgress(answers);
        return next <= position || catchingUp.Count > 0;
    }

    void PullLive(IEventHistory history, List<WatchAnswer> answers)
    {
        // Who keeps up is not cancelled because a compaction came right behind the writes: the history still has what
        // is in memory.
        if (ReadPiece(history, next, false, answers) is { } last)
        {
            next = last.Next;
            return;
        }
        var compacted = history.Compacted;
        Invariant.Require(next < compacted);
        // The client did not read for so long that compaction has overtaken it, or this member has installed a snapshot
        // that was compacted further. Which of its watchers have missed something nobody can tell any more.
        foreach (
            var watcher in watchers.Values.Where(watcher => !watcher.CatchingUp && watcher.Next < compacted).ToArray()
        )
            CancelCompacted(watcher, compacted, answers);
        next = compacted;
    }

    /// <summary>For watchers that began in the past. Whoever wants what is compacted is cancelled, also if it is still
    /// in memory: else the answer would depend on which member is asked.</summary>
    void PullFromPast(IEventHistory history, List<WatchAnswer> answers)
    {
        var compacted = history.Compacted;
        foreach (var watcher in catchingUp.Where(watcher => watcher.Next < compacted).ToArray())
            CancelCompacted(watcher, compacted, answers);
        if (catchingUp.Count == 0)
            return;
        told = Max(told, position);
        var from = catchingUp.Min(watcher => watcher.Next);
        if (from <= position)
        {
            // Null when a compaction came just now: the next turn cancels whom it concerns.
            if (ReadPiece(history, from, true, answers) is not { } last)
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

    /// <summary>Reads on from a revision for the watchers that keep up or for those that catch up. The last revision
    /// that is done; null: compacted.</summary>
    Revision? ReadPiece(IEventHistory history, Revision from, bool forCatchingUp, List<WatchAnswer> answers)
    {
        var last = new Revision(Math.Min(position.Value, from.Value + limits.PieceRevisionsMax - 1));
        if (history.Read(from, last) is not { } changes)
            return null;
        var (bytes, largest, looks, matchBytesBefore) = (0L, 0L, 0, matchBytes);
        foreach (var change in changes)
        {
            for (var i = 0; i < change.Events.Count && !IsOverloaded; i++)
            {
                var size = Collect(change.Events[i], history, forCatchingUp);
                (bytes, largest) = (bytes + size, Math.Max(largest, size));
            }
            looks += change.Events.Count;
            if (bytes < limits.PieceBytesMax && looks < limits.PieceChangesMax && matchBytes < limits.MatchBytesMax / 8)
                continue;
            last = change.Revision;
            break;
        }
        bytes += matchBytes - matchBytesBefore;
        if (bytes > pullBytesMax || largest > pullBytesMax / 2 || IsOverloaded)
            return Postpone(from, bytes);
        PulledBytes += bytes;
        foreach (var group in touched)
            Emit(group, forCatchingUp, answers);
        touched.Clear();
        return last;
    }

    /// <returns>The revision before the piece.</returns>
    Revision Postpone(Revision from, long bytes)
    {
        foreach (var group in touched)
            group.Found = null;
        touched.Clear();
        PostponedBytes = Math.Max(PostponedBytes, bytes);
        return new(from.Value - 1);
    }

    /// <summary>Adds the change to the groups that watch its key.</summary>
    /// <returns>The bytes that the change adds to the piece.</returns>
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

    /// <summary>A watcher that catches up gets no previous value of a compacted revision, even if it is still in
    /// memory.</summary>
    WatchEvent WithPrevious(StoredEvent stored, IEventHistory history, bool forCatchingUp)
    {
        if (stored.IsCreate || forCatchingUp && stored.Id.Main <= history.Compacted)
            return new(stored, null);
        if (stored.Previous is not null || !matched.Exists(static group => group.Watchers.Exists(w => w.PrevKv)))
            return new(stored, stored.Previous);
        var change = new WatchEvent(stored, history.Previous(stored));
        // One revision may delete every key, so its previous values can be as large as the store.
        loadedBytes += change.PreviousBytes;
        return loadedBytes > Math.Min(PreviousBytesMax, pullBytesMax / 2) ? change.WithoutPrevious(history) : change;
    }

    void Emit(WatcherGroup group, bool forCatchingUp, List<WatchAnswer> answers)
    {
        var found = group.Found!;
        group.Found = null;
        foreach (var watcher in group.Watchers)
        {
            if (watcher.CatchingUp != forCatchingUp)
                continue;
            var wanted =
                watcher.Filter == WatchFilter.None && watcher.Next <= found[0].Stored.Id.Main
                    ? found
                    : found.FindAll(change => watcher.Wants(change.Stored));
            if (wanted.Count == 0)
                continue;
            watcher.Quiet = false;
            // As etcd has it: the event's own revision when the watcher keeps up, the present one while it catches up.
            // Both only grow.
            var revision = forCatchingUp ? position : wanted[^1].Stored.Id.Main;
            answers.Add(
                new(WatchAnswerKind.Events, watcher.Id, revision)
                {
                    Events = wanted,
                    WithPrevious = watcher.PrevKv,
                    MayFragment = watcher.Fragment,
                }
            );
        }
    }

    void CancelCompacted(Watcher watcher, Revision compacted, List<WatchAnswer> answers)
    {
        Drop(watcher);
        // The client may read at the header's revision, so it is none that has just been compacted.
        answers.Add(
            new(WatchAnswerKind.Compacted, watcher.Id, Max(position, compacted)) { CompactRevision = compacted }
        );
    }

    /// <summary>Everything up to here has been said to all watchers.</summary>
    Revision Passed()
    {
        var first = next;
        foreach (var watcher in catchingUp)
            first = first < watcher.Next ? first : watcher.Next;
        return Max(Revision.None, new(Math.Min(first.Value - 1, position.Value)));
    }

    void AnswerMarkers(List<WatchAnswer> answers)
    {
        if (markers.Count == 0)
            return;
        var passed = Passed();
        if (passed < told || startInFuture.Max is { } last && last.Next > passed)
            return;
        var answered = markers.TakeWhile(revision => revision <= passed).Count();
        for (var i = 0; i < answered; i++)
            answers.Add(new(WatchAnswerKind.Progress, WatchAnswer.NoWatcher, passed));
        markers.RemoveRange(0, answered);
    }

    /// <summary>A watcher that is behind, or starts in the future, has no progress to tell; it is asked again at the
    /// next tick.</summary>
    void NotifyProgress(List<WatchAnswer> answers)
    {
        progressDue = false;
        foreach (var watcher in watchers.Values)
        {
            if (!watcher.ProgressNotify)
                continue;
            if (watcher.Quiet && !watcher.CatchingUp && next > position && !StartsLater(watcher))
                answers.Add(new(WatchAnswerKind.Progress, watcher.Id, position));
            watcher.Quiet = true;
        }
    }

    bool StartsLater(Watcher watcher) => startInFuture.Contains(watcher) && watcher.Next > position;

    static Revision Max(Revision a, Revision b) => a > b ? a : b;
}
