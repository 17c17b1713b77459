using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>Produces the progress responses of one stream, both on request and periodically.</summary>
sealed class WatchProgress(WatcherSet watchers, WatchCursors cursors)
{
    /// <summary>
    /// The maximum number of pending progress requests. Further requests are merged into the most recent pending
    /// request.
    /// </summary>
    const int MaxRequests = 128;

    /// <summary>The revisions at which the pending requests arrived, oldest first.</summary>
    readonly List<Revision> requests = [];

    /// <summary>
    /// The highest revision reported for the stream as a whole. Later progress responses must not report a lower
    /// revision.
    /// </summary>
    Revision reported;

    bool isNotificationDue;

    public bool HasRequests => requests.Count > 0;

    public void Reset(Revision published)
    {
        requests.Clear();
        reported = published;
    }

    public void OnReported(Revision revision) => reported = Revision.Max(reported, revision);

    public void Request(Revision published)
    {
        if (requests.Count == MaxRequests)
            requests[^1] = published;
        else
            requests.Add(published);
    }

    public void ScheduleNotification() => isNotificationDue = true;

    public void Pull(List<WatchReply> replies)
    {
        if (HasRequests)
            RespondToRequests(replies);
        if (isNotificationDue)
            Notify(replies);
    }

    void RespondToRequests(List<WatchReply> replies)
    {
        var delivered = cursors.DeliveredRevision();
        if (delivered < reported || (watchers.LatestFutureStart is { } start && start > delivered))
            return;
        var completed = requests.TakeWhile(revision => revision <= delivered).Count();
        for (var i = 0; i < completed; i++)
            replies.Add(new WatchReply(WatchReplyKind.Progress, WatchReply.NoWatcher, delivered));
        requests.RemoveRange(0, completed);
    }

    /// <summary>
    /// Sends periodic progress notifications. Watchers that are lagging or that start at a future revision are skipped
    /// until the next notification interval.
    /// </summary>
    void Notify(List<WatchReply> replies)
    {
        isNotificationDue = false;
        var position = cursors.Position;
        foreach (var watcher in watchers.All)
        {
            if (!watcher.ProgressNotify)
                continue;
            if (watcher.Quiet && !watcher.CatchingUp && cursors.IsSynced && !watchers.StartsAfter(watcher, position))
                replies.Add(new WatchReply(WatchReplyKind.Progress, watcher.Id, position));
            watcher.Quiet = true;
        }
    }
}
