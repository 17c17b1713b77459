using Store.Api.Watches;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.Api.Concurrency;

/// <summary>
/// A watch that the server opens for its own use. It reads from the same feed as client watches, and needs the same
/// permits.
/// </summary>
public sealed class InternalWatch : IDisposable
{
    readonly WatchFeed feed;
    readonly FlowController flow;
    readonly RpcCall call;
    readonly AsyncAutoResetEvent wake = new();
    readonly WatchStream stream;
    FairLimiter.Permit memory;

    /// <summary>Starts watching the given key ranges.</summary>
    /// <param name="start">The first revision to report.</param>
    public InternalWatch(
        WatchFeed feed,
        FlowController flow,
        RpcCall call,
        long start,
        params IEnumerable<WatchRange> ranges
    )
    {
        this.feed = feed;
        this.flow = flow;
        this.call = call;
        stream = feed.Open(WatchLimits.Default, wake.Set);
        feed.Synchronize(stream, [.. ranges.Select(Create)]);

        Action<WatchStream> Create(WatchRange range) => stream => stream.Create(new(range, start, 0));
    }

    /// <summary>
    /// Waits for at least one event and returns the next events in order. Returns <c>null</c> if compaction has removed
    /// some of them, in which case the caller must read the keys again. The memory for sending the events stays
    /// reserved until the next call. Of a large revision, only each range's first put and first deletion are returned.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    public async Task<IReadOnlyList<StoredEvent>?> NextAsync(CancellationToken cancellationToken)
    {
        using var _ = cancellationToken.UnsafeRegister(static state => ((AsyncAutoResetEvent)state!).Set(), wake);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ReleaseMemory();
            var (events, more) = await PullAsync(cancellationToken);
            if (events is not [])
                return events;
            ReleaseMemory();
            if (!more)
                await wake.WaitAsync();
        }
    }

    public void Dispose()
    {
        ReleaseMemory();
        feed.Close(stream);
    }

    async ValueTask<(StoredEvent[]? Events, bool More)> PullAsync(CancellationToken cancellationToken)
    {
        feed.Synchronize(stream, []);
        stream.SkipUnchanged(feed.History);
        if (stream.PostponedBytes == 0 && !stream.ReadsDisk(feed.History))
            return Pull(WatchOutput.SmallBatchBytes);
        // The size of a batch on disk is known only after a first attempt.
        var bytes = 2 * Math.Max(stream.PostponedBytes, WatchOutput.SmallEventBytes);
        memory = await call.AcquireAsync(flow.Bytes.Events, bytes, cancellationToken);
        using var thread = await call.AcquireAsync(flow.Scheduler.Scans, 1, cancellationToken);
        return Pull(bytes);
    }

    (StoredEvent[]? Events, bool More) Pull(long maxBytes)
    {
        List<WatchReply> responses = [];
        try
        {
            var more = stream.Pull(feed.History, responses, maxBytes);
            return responses.Exists(response => response.Kind == WatchReplyKind.Compacted)
                ? (null, more)
                : ([.. responses.SelectMany(EventsOf).Select(e => e.Stored)], more);
        }
        catch (EventsLostException)
        {
            return (null, false);
        }
    }

    static IEnumerable<WatchEvent> EventsOf(WatchReply response) =>
        response.Events is LazyList<WatchEvent> large
            ? large.DistinctBy(e => e.Stored.IsDelete)
            : response.Events ?? [];

    void ReleaseMemory()
    {
        memory.Dispose();
        memory = default;
    }
}
