using Store.Api.Watches;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.Api.Concurrency;

/// <summary>A watch that the server opens for its own use. It reads from the same feed as client watches.</summary>
public sealed class InternalWatch : IDisposable
{
    readonly WatchFeed feed;
    readonly AsyncAutoResetEvent wake = new();
    readonly WatchStream stream;
    readonly List<WatchReply> responses = [];

    /// <summary>Starts watching the given key ranges.</summary>
    /// <param name="start">The first revision to report.</param>
    public InternalWatch(WatchFeed feed, long start, params IEnumerable<WatchRange> ranges)
    {
        this.feed = feed;
        stream = feed.Open(WatchLimits.Default, wake.Set);
        feed.Synchronize(stream, [.. ranges.Select(Create)]);

        Action<WatchStream> Create(WatchRange range) => stream => stream.Create(new(range, start, 0));
    }

    /// <summary>
    /// Waits for at least one event and returns the next events in order. Returns <c>null</c> if compaction has removed
    /// some of them, in which case the caller must read the keys again.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    public async Task<IReadOnlyList<StoredEvent>?> NextAsync(CancellationToken cancellationToken)
    {
        using var _ = cancellationToken.UnsafeRegister(static state => ((AsyncAutoResetEvent)state!).Set(), wake);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            feed.Synchronize(stream, []);
            responses.Clear();
            var more = stream.Pull(feed.History, responses);
            if (responses.Any(response => response.Kind == WatchReplyKind.Compacted))
                return null;
            StoredEvent[] events = [.. responses.SelectMany(response => response.Events ?? []).Select(e => e.Stored)];
            if (events.Length > 0)
                return events;
            if (!more)
                await wake.WaitAsync();
        }
    }

    public void Dispose() => feed.Close(stream);
}
