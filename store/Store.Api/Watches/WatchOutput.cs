using System.IO.Pipelines;
using Store.Node.Replication;
using Store.Raft;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Watches;

/// <summary>
/// Brings a stream's answers to its client, straight into the response's pipe: many responses share one write, and one
/// large response is written in pieces. Waiting for the write is waiting for the client.
/// </summary>
/// <param name="fragmentBytes">From this size on a response is cut, if its watcher allows it. No event is much
/// larger.</param>
/// <param name="memory">For large events that the client has not taken yet.</param>
/// <param name="sendTimeout">With those.</param>
sealed class WatchOutput(
    PipeWriter body,
    MemberIdentity identity,
    Func<RaftStatus> status,
    int fragmentBytes,
    ClientLimiter memory,
    SendTimeout sendTimeout
) : IDisposable
{
    const int WriteBytes = 32 << 10;

    /// <summary>A larger event takes memory. Without it a client could have thousands of streams, and each would hold
    /// the same megabyte for it.</summary>
    public const int SmallEventBytes = 64 << 10;

    /// <summary>The events of one turn take memory as well if they are more than this together.</summary>
    public const int SmallPieceBytes = 2 * SmallEventBytes;

    readonly WatchFrames frames = new(identity);
    FairLimiter.Permit held;

    public GrpcMetrics? Metrics { get; init; }

    /// <summary>There is memory for any event.</summary>
    public bool HoldsMemory { get; private set; }

    /// <summary>Before events are read that are not in memory: afterwards each stream has them for itself.</summary>
    public Task HoldAsync(CancellationToken cancellationToken) => HoldAsync(fragmentBytes, cancellationToken);

    /// <summary>Nothing is left to be written.</summary>
    public void Release()
    {
        held.Dispose();
        held = default;
        HoldsMemory = false;
    }

    /// <summary>Empties the answers. False when the client is gone.</summary>
    /// <exception cref="SendTimeoutException">A large event is unread while others wait for memory.</exception>
    public async ValueTask<bool> WriteAsync(
        List<WatchAnswer> answers,
        long eventBytes,
        CancellationToken cancellationToken
    )
    {
        if (HoldsMemory && eventBytes <= SmallPieceBytes && !answers.Exists(HasLarge))
            Release();
        var raft = status();
        for (var i = 0; i < answers.Count; i++)
        {
            if (answers[i].Kind != WatchAnswerKind.Events)
            {
                Metrics?.Sent();
                frames.WriteNotice(answers[i], raft);
            }
            else if (answers[i].MayFragment && !await WriteFragmentsAsync(answers[i], raft, cancellationToken))
                return false;
            else if (
                !answers[i].MayFragment
                && !await WriteEventsAsync(answers[i], new(0, answers[i].Events!.Count, false), raft, cancellationToken)
            )
                return false;
            if (frames.Length >= WriteBytes && !await FlushAsync(cancellationToken))
                return false;
        }
        // From here on the bytes are the transport's: a client that does not read must not keep the events as well.
        answers.Clear();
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

    /// <summary>Twice: there is the event, and its copy in the response.</summary>
    public async Task HoldAsync(long eventBytes, CancellationToken cancellationToken)
    {
        held = await memory.AcquireAsync(cancellationToken, 2L * eventBytes);
        HoldsMemory = true;
    }

    static bool HasLarge(WatchAnswer answer) =>
        answer.Events is { } events
        && events.Any(change => WatchFrames.EventFieldBytes(change, answer.WithPrevious) > SmallEventBytes);

    async ValueTask<bool> WriteFragmentsAsync(WatchAnswer answer, RaftStatus raft, CancellationToken cancellationToken)
    {
        long[] sizes = [.. answer.Events!.Select(change => WatchFrames.EventFieldBytes(change, answer.WithPrevious))];
        var envelopeBytes = frames.EnvelopeBytes(answer.WatchId, answer.Revision, raft);
        foreach (var fragment in WatchFragments.Cut(envelopeBytes, sizes, fragmentBytes))
        {
            if (!await WriteEventsAsync(answer, fragment, raft, cancellationToken))
                return false;
        }
        return true;
    }

    async ValueTask<bool> WriteEventsAsync(
        WatchAnswer answer,
        WatchFragment fragment,
        RaftStatus raft,
        CancellationToken cancellationToken
    )
    {
        var events = answer.Events!;
        var end = fragment.First + fragment.Count;
        var bytes = 0L;
        for (var i = fragment.First; i < end; i++)
            bytes += WatchFrames.EventFieldBytes(events[i], answer.WithPrevious);
        Metrics?.Sent();
        WatchMetrics.Events.Add(fragment.Count);
        frames.WriteEventsStart(answer.WatchId, answer.Revision, raft, fragment.More, bytes);
        for (var i = fragment.First; i < end; i++)
        {
            var size = WatchFrames.EventFieldBytes(events[i], answer.WithPrevious);
            if (size > SmallEventBytes && !HoldsMemory)
            {
                // What was said before does not wait for it.
                if (!await FlushAsync(cancellationToken))
                    return false;
                await HoldAsync(size, cancellationToken);
            }
            frames.WriteEvent(events[i], answer.WithPrevious);
            if (frames.Length >= WriteBytes && !await FlushAsync(cancellationToken))
                return false;
        }
        return true;
    }

    /// <summary>False when the client is gone. Kestrel says so of every empty write.</summary>
    async ValueTask<bool> FlushAsync(CancellationToken cancellationToken)
    {
        if (frames.Length == 0)
            return true;
        TrafficMetrics.SentBytes.Add(frames.Length);
        if (HoldsMemory)
        {
            var isTaken = await sendTimeout.WriteAsync(body, frames.Written, cancellationToken);
            frames.Clear();
            return isTaken;
        }
        var flush = body.WriteAsync(frames.Written, cancellationToken);
        // The pipe has copied the bytes when the call returns; what is waited for is room for more.
        frames.Dispose();
        var result = await flush;
        return !result.IsCompleted && !result.IsCanceled;
    }
}
