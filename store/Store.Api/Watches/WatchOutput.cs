using System.IO.Pipelines;
using Grpc.Core;
using Store.Node.Loop;
using Store.Raft.Hosting;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State.Keyspaces;
using Store.State.Watch;

namespace Store.Api.Watches;

/// <summary>
/// Writes the responses of a watch stream directly to the HTTP response pipe. Small responses are batched into one
/// write, and a large response is written in chunks. Each write waits until the client has read enough data, which
/// provides backpressure.
/// </summary>
/// <param name="fragmentBytes">
/// The size at which a response is fragmented, if its watcher allows fragmentation. A single event is never much larger
/// than this size.
/// </param>
/// <param name="memory">The limiter for the memory used by large events that the client has not yet received.</param>
/// <param name="sendTimeout">The send timeout that applies while memory is reserved for large events.</param>
sealed class WatchOutput(
    PipeWriter body,
    MemberIdentity identity,
    Func<RaftStatus> status,
    int fragmentBytes,
    ClientLimiter memory,
    SendTimeout sendTimeout
) : IDisposable
{
    const int SmallFlushBytes = 32 << 10;

    /// <summary>A batch of 512 KiB and one event of the default maximum size fit into gRPC's default 4 MiB.</summary>
    const int MaxScale = 8;

    /// <summary>
    /// The maximum size of an event that needs no memory permit, in bytes. Without permits, a client could open
    /// thousands of streams that each buffer a copy of the same large event.
    /// </summary>
    public const int SmallEventBytes = 64 << 10;

    /// <summary>The maximum total size of a batch of events that needs no memory permit, in bytes.</summary>
    public const int SmallBatchBytes = 2 * SmallEventBytes;

    readonly WatchFrames frames = new(identity);
    FairLimiter.Permit permit;
    long lastEventBytes;

    public GrpcMetrics? Metrics { get; init; }

    /// <summary>The limiter for measuring the events of a large revision, which reads them from disk.</summary>
    public ClientLimiter ScanLimiter { get; init; }

    /// <summary>The size limit of a response with the events of a large revision, in bytes.</summary>
    public long MaxResponseBytes { get; init; } = int.MaxValue;

    public Keyspace Keyspace
    {
        get => frames.Keyspace;
        set => frames.Keyspace = value;
    }

    /// <summary>Whether a memory permit is currently held for the events being written.</summary>
    public bool HasMemoryPermit { get; private set; }

    /// <summary>The factor for the size of the next batch, and for the sizes that need no memory permit.</summary>
    public int Scale { get; private set; } = 1;

    /// <summary>The size above which a batch must wait for a memory permit, in bytes.</summary>
    public long MaxPullBytes => HasMemoryPermit ? long.MaxValue : Scale * SmallBatchBytes;

    /// <summary>A scaled batch is flushed once, because fewer flushes are its purpose.</summary>
    bool IsFlushDue => frames.Length >= (Scale == 1 ? SmallFlushBytes : Scale * SmallBatchBytes);

    /// <summary>
    /// Makes room for twice the previous batch. Each flush waits for several threads, so on a busy member, batches of a
    /// fixed size would deliver fewer events than are written, and the stream would never catch up.
    /// </summary>
    /// <param name="hasSpareMemory">Whether the member can afford that the client leaves a large batch unread.</param>
    public void ChooseScale(bool hasSpareMemory) =>
        Scale = hasSpareMemory ? (int)Math.Min(1 + 2 * lastEventBytes / SmallEventBytes, MaxScale) : 1;

    /// <summary>
    /// Reserves memory for the largest possible event. Call this method before reading events from disk, because each
    /// stream gets its own copy of those events.
    /// </summary>
    public Task ReserveMemoryAsync(CancellationToken cancellationToken) =>
        ReserveMemoryAsync(fragmentBytes, cancellationToken);

    /// <summary>Releases the memory permit after all events have been written.</summary>
    public void Release()
    {
        permit.Dispose();
        permit = default;
        HasMemoryPermit = false;
    }

    /// <summary>
    /// Writes the responses and clears the list. Returns <c>false</c> if the client has disconnected.
    /// </summary>
    /// <exception cref="SendTimeoutException">
    /// The client did not read a large event in time while other streams were waiting for memory.
    /// </exception>
    public async ValueTask<bool> WriteAsync(
        List<WatchReply> responses,
        long eventBytes,
        CancellationToken cancellationToken
    )
    {
        lastEventBytes = eventBytes > 0 ? eventBytes : lastEventBytes;
        if (HasMemoryPermit && eventBytes <= Scale * SmallBatchBytes && !responses.Exists(HasLargeEvent))
            Release();
        var raft = status();
        for (var i = 0; i < responses.Count; i++)
        {
            if (responses[i].Kind != WatchReplyKind.Events)
            {
                Metrics?.Sent();
                frames.WriteNotice(responses[i], raft);
            }
            else if (responses[i].Events is LazyList<WatchEvent>)
            {
                if (!await WriteLargeRevisionAsync(responses[i], raft, cancellationToken))
                    return false;
            }
            else if (responses[i].MayFragment && !await WriteFragmentsAsync(responses[i], raft, cancellationToken))
                return false;
            else if (
                !responses[i].MayFragment
                && !await WriteEventsAsync(
                    responses[i],
                    new(0, responses[i].Events!.Count, false),
                    raft,
                    cancellationToken
                )
            )
                return false;
            if (IsFlushDue && !await FlushAsync(cancellationToken))
                return false;
        }
        // The transport now has its own copy of the bytes. Release the events, so that they do not also stay in memory
        // while a client is stalled.
        responses.Clear();
        Release();
        var delivered = await FlushAsync(cancellationToken);
        frames.Dispose();
        return delivered;
    }

    public void Dispose()
    {
        Release();
        frames.Dispose();
    }

    /// <summary>
    /// Reserves twice the size of the events, because both the events and the encoded response are held in memory.
    /// </summary>
    public async Task ReserveMemoryAsync(long eventBytes, CancellationToken cancellationToken)
    {
        permit = await memory.AcquireAsync(cancellationToken, 2L * eventBytes);
        HasMemoryPermit = true;
    }

    bool HasLargeEvent(WatchReply response) =>
        response.Events is { } events
        && events.Any(change => frames.EventFieldBytes(change, response.WithPrevious) > Scale * SmallEventBytes);

    async ValueTask<bool> WriteFragmentsAsync(WatchReply response, RaftStatus raft, CancellationToken cancellationToken)
    {
        var sizes = response.Events!.Select(change => (long)frames.EventFieldBytes(change, response.WithPrevious));
        var envelopeBytes = frames.EnvelopeBytes(response.WatchId, response.Revision, raft);
        foreach (var fragment in WatchFragments.Split(envelopeBytes, sizes, fragmentBytes))
        {
            if (!await WriteEventsAsync(response, fragment, raft, cancellationToken))
                return false;
        }
        return true;
    }

    /// <summary>
    /// Reads the events twice, because each message starts with its size: one reader measures a message, and the other
    /// then writes it. The caller holds a memory permit for the pages of both.
    /// </summary>
    async ValueTask<bool> WriteLargeRevisionAsync(
        WatchReply response,
        RaftStatus raft,
        CancellationToken cancellationToken
    )
    {
        var envelopeBytes = frames.EnvelopeBytes(response.WatchId, response.Revision, raft);
        var sizes = response.Events!.Select(change =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (long)frames.EventFieldBytes(change, response.WithPrevious);
        });
        var limit = response.MayFragment ? fragmentBytes : MaxResponseBytes;
        using var fragments = WatchFragments.Split(envelopeBytes, sizes, limit).GetEnumerator();
        using var events = response.Events!.GetEnumerator();
        do
        {
            if (!await FlushAsync(cancellationToken))
                return false;
            using (await ScanLimiter.AcquireAsync(cancellationToken))
                fragments.MoveNext();
            if (fragments.Current.More && !response.MayFragment)
                throw StatusMapping.ToException(
                    StatusCode.ResourceExhausted,
                    $"the events of one revision exceed {MaxResponseBytes >> 20} MiB; create the watch with 'fragment'"
                );
            if (!await WriteMeasuredAsync(response, fragments.Current, events, raft, cancellationToken))
                return false;
        } while (fragments.Current.More);
        return true;
    }

    async ValueTask<bool> WriteMeasuredAsync(
        WatchReply response,
        WatchFragment fragment,
        IEnumerator<WatchEvent> events,
        RaftStatus raft,
        CancellationToken cancellationToken
    )
    {
        Metrics?.Sent();
        WatchMetrics.Events.Add(fragment.Count);
        frames.WriteEventsStart(response.WatchId, response.Revision, raft, fragment.More, fragment.Bytes);
        var remainingBytes = fragment.Bytes;
        for (var remaining = fragment.Count - 1; remaining >= 0; remaining--)
        {
            if (!events.MoveNext())
                throw new EventsLostException();
            remainingBytes -= frames.EventFieldBytes(events.Current, response.WithPrevious);
            if (remainingBytes < 0 || (remaining == 0 && remainingBytes > 0))
                throw new EventsLostException();
            if (response.WithPrevious && !events.Current.Stored.IsCreate)
                KvMetrics.Ranges.Add();
            frames.WriteEvent(events.Current, response.WithPrevious);
            if (IsFlushDue && !await FlushAsync(cancellationToken))
                return false;
        }
        return true;
    }

    async ValueTask<bool> WriteEventsAsync(
        WatchReply response,
        WatchFragment fragment,
        RaftStatus raft,
        CancellationToken cancellationToken
    )
    {
        var events = response.Events!;
        var end = fragment.First + fragment.Count;
        var bytes = 0L;
        var lookups = 0;
        for (var i = fragment.First; i < end; i++)
        {
            bytes += frames.EventFieldBytes(events[i], response.WithPrevious);
            lookups += response.WithPrevious && !events[i].Stored.IsCreate ? 1 : 0;
        }
        // As in etcd, the lookup of a previous value counts as a range.
        if (lookups > 0)
            KvMetrics.Ranges.Add(lookups);
        Metrics?.Sent();
        WatchMetrics.Events.Add(fragment.Count);
        frames.WriteEventsStart(response.WatchId, response.Revision, raft, fragment.More, bytes);
        for (var i = fragment.First; i < end; i++)
        {
            var size = frames.EventFieldBytes(events[i], response.WithPrevious);
            if (size > Scale * SmallEventBytes && !HasMemoryPermit)
            {
                // Flush the earlier responses so that they are not delayed by the wait for memory.
                if (!await FlushAsync(cancellationToken))
                    return false;
                await ReserveMemoryAsync(size, cancellationToken);
            }
            frames.WriteEvent(events[i], response.WithPrevious);
            if (IsFlushDue && !await FlushAsync(cancellationToken))
                return false;
        }
        return true;
    }

    /// <summary>
    /// Flushes the buffered frames and returns <c>false</c> if the client has disconnected. Empty writes are skipped,
    /// because Kestrel reports every empty write as a disconnect.
    /// </summary>
    async ValueTask<bool> FlushAsync(CancellationToken cancellationToken)
    {
        if (frames.Length == 0)
            return true;
        TrafficMetrics.SentBytes.Add(frames.MessageBytes);
        if (HasMemoryPermit)
        {
            var isWritten = await sendTimeout.WriteAsync(body, frames.Written, cancellationToken);
            frames.Clear();
            return isWritten;
        }
        var flush = body.WriteAsync(frames.Written, cancellationToken);
        // The pipe has already copied the bytes when WriteAsync returns. The task only waits for buffer space.
        frames.Dispose();
        var result = await flush;
        return !result.IsCompleted && !result.IsCanceled;
    }
}
