using Store.Node.Loop;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.Api.Watches;

/// <summary>
/// Owns the process-wide <see cref="WatchHub"/> and the lock that protects it. The lock is held only for a few
/// microseconds of in-memory work. However, the thread that holds the lock can be preempted, so the replica's thread
/// never acquires it.
/// </summary>
/// <param name="getLatest">
/// A function that returns the latest published state. It is called under the lock, because the hub would otherwise
/// mistake a delayed older state for a rollback.
/// </param>
public sealed class WatchFeed(Func<(Revision Revision, IEventHistory History)> getLatest) : IThreadPoolWorkItem
{
    readonly Lock gate = new();
    int notificationPending;
    int streams;
    readonly WatchHub hub = new(getLatest().Revision);

    /// <summary>Creates a feed that is notified whenever the replica publishes a new state view.</summary>
    public static WatchFeed Create(INode node)
    {
        var feed = new WatchFeed(() =>
        {
            var view = node.View;
            return (view.Revision, view.Events);
        });
        node.Published += _ => feed.NotifyPublished();
        return feed;
    }

    /// <summary>
    /// Signals that a newer state is available. The affected streams are woken asynchronously on the thread pool.
    /// </summary>
    public void NotifyPublished()
    {
        // A stream that opens after this check does not need a notification, because it reads the latest state when it
        // creates its watchers.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref streams) > 0 && Interlocked.Exchange(ref notificationPending, 1) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        // Clear the flag first, so that any state published after this point triggers another notification.
        Interlocked.Exchange(ref notificationPending, 0);
        Publish();
    }

    /// <summary>The event history that the streams read from.</summary>
    public IEventHistory History => getLatest().History;

    public void Publish()
    {
        lock (gate)
            AdvanceHub();
    }

    internal WatchStream Open(WatchLimits limits, Action wake)
    {
        lock (gate)
        {
            var stream = new WatchStream(hub, limits, wake);
            UpdateCounts();
            return stream;
        }
    }

    internal void Close(WatchStream stream)
    {
        lock (gate)
        {
            stream.Close();
            UpdateCounts();
        }
    }

    /// <summary>
    /// Runs the part of a watch stream's loop that requires the lock. The hub is advanced to the latest state before
    /// requests are processed, because a watcher without a start revision must start after every acknowledged write.
    /// Otherwise, a client could receive the response to a put and create a watcher before the replica has notified the
    /// hub of that put.
    /// </summary>
    internal void Synchronize(WatchStream stream, IReadOnlyList<Action<WatchStream>> requests)
    {
        if (requests.Count == 0)
        {
            lock (gate)
                stream.Advance();
            return;
        }
        lock (gate)
        {
            AdvanceHub();
            foreach (var request in requests)
                request(stream);
            stream.Advance();
            UpdateCounts();
        }
    }

    void AdvanceHub()
    {
        var (revision, history) = getLatest();
        hub.Publish(revision, history);
    }

    void UpdateCounts()
    {
        Interlocked.Exchange(ref streams, hub.StreamCount);
        WatchMetrics.Watchers.Set(hub.WatcherCount);
        WatchMetrics.Streams.Set(hub.StreamCount);
    }
}
