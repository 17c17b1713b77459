using Store.Node.Replication;
using Store.State;

namespace Store.Api.Watches;

/// <summary>The process's one <see cref="WatchHub"/> and the lock around it. Held for in-memory work of microseconds
/// only, but by threads that the system may stop meanwhile: the replica's never waits for it.</summary>
/// <param name="newest">The newest published state. Read under the lock: an older one that came late would look like a
/// state that was set back.</param>
public sealed class WatchFeed(Func<(Revision Revision, IEventHistory History)> newest) : IThreadPoolWorkItem
{
    readonly Lock gate = new();
    int announced;
    int streams;
    readonly WatchHub hub = new(newest().Revision);

    /// <summary>The feed of a replica: follows every view that it publishes.</summary>
    public static WatchFeed Of(INode loop)
    {
        var feed = new WatchFeed(() =>
        {
            var view = loop.View;
            return (view.Revision, view.Events);
        });
        loop.Published += _ => feed.Announce();
        return feed;
    }

    /// <summary>There is a newer state. Whoever watches it is woken soon, and not on this thread.</summary>
    public void Announce()
    {
        // A stream that is counted too late for this looks at the newest state when it creates its watchers.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref streams) > 0 && Interlocked.Exchange(ref announced, 1) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        // First this: what becomes newest from here on is announced again.
        Interlocked.Exchange(ref announced, 0);
        Publish();
    }

    /// <summary>What streams read from.</summary>
    public IEventHistory History => newest().History;

    public void Publish()
    {
        lock (gate)
            Follow();
    }

    internal WatchStream Open(WatchLimits limits, Action wake)
    {
        lock (gate)
        {
            var stream = new WatchStream(hub, limits, wake);
            Count();
            return stream;
        }
    }

    internal void Close(WatchStream stream)
    {
        lock (gate)
        {
            stream.Close();
            Count();
        }
    }

    /// <summary>
    /// One turn's part under the lock. A watcher that starts "now" must start behind every write acknowledged before,
    /// so requests first bring the hub to the newest state: (1) a put is applied and acknowledged; (2) its client
    /// creates a watcher; (3) the replica tells the hub of the put.
    /// </summary>
    internal void Take(WatchStream stream, IReadOnlyList<Action<WatchStream>> requests)
    {
        if (requests.Count == 0)
        {
            lock (gate)
                stream.Take();
            return;
        }
        lock (gate)
        {
            Follow();
            foreach (var request in requests)
                request(stream);
            stream.Take();
            Count();
        }
    }

    void Follow()
    {
        var (revision, history) = newest();
        hub.Publish(revision, history);
    }

    void Count()
    {
        Interlocked.Exchange(ref streams, hub.StreamCount);
        WatchMetrics.Watchers.Set(hub.WatcherCount);
        WatchMetrics.Streams.Set(hub.StreamCount);
    }
}
