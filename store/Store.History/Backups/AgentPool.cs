using System.Collections.Concurrent;
using Grpc.Core;
using Store.Protocol.Backup;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.History.Backups;

/// <summary>
/// The `Backup.ServeQueries` streams that backup agents keep open at this member. Each stream serves one query about
/// backups or compacted revisions, and the agent then opens another.
/// </summary>
public sealed class AgentPool(TimeProvider time)
{
    static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(30),
        ReconnectTimeout = TimeSpan.FromSeconds(3),
        PollInterval = TimeSpan.FromMilliseconds(20);

    readonly ConcurrentDictionary<AgentStream, bool> idle = new();

    /// <summary>Only one call per client may take streams, so that a busy client leaves some to the others.</summary>
    readonly ConcurrentDictionary<Client, AgentSession> turns = new();
    int busy;
    long lastReleasedAt = long.MinValue;

    public bool IsEmpty => idle.IsEmpty && Volatile.Read(ref busy) == 0;

    /// <summary>Returns when the stream has served a query, or the agent has disconnected.</summary>
    public async Task ServeAsync(IAsyncStreamReader<AgentResponse> responses, RpcCall call)
    {
        var stream = new AgentStream(responses, call, Release);
        idle[stream] = true;
        var done = stream.Released.WaitAsync(call.Aborted);
        await Task.WhenAny(done, stream.FirstResponse);
        // A stream that is still idle has ended, or has responded without a query.
        if (!idle.TryRemove(stream, out _))
            await done;
    }

    /// <summary>Waits for an idle stream, which the caller must dispose.</summary>
    public async Task<AgentStream> TakeAsync(AgentSession session, CancellationToken cancellationToken)
    {
        for (var started = time.GetTimestamp(); ; )
        {
            var hasTurn = turns.GetOrAdd(session.Client, session) == session;
            if (hasTurn && TryTake() is { } stream)
                return stream;
            var releasedAt = Volatile.Read(ref lastReleasedAt);
            var mayReconnect = releasedAt != long.MinValue && time.GetElapsedTime(releasedAt) <= ReconnectTimeout;
            if (hasTurn && !mayReconnect && IsEmpty)
                throw AgentErrors.NoAgent;
            if (time.GetElapsedTime(started) > QueueTimeout)
                throw AgentErrors.Busy;
            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    public void EndTurn(AgentSession session) => turns.TryRemove(new(session.Client, session));

    AgentStream? TryTake()
    {
        foreach (var (stream, _) in idle)
        {
            if (!idle.TryRemove(stream, out _))
                continue;
            Interlocked.Increment(ref busy);
            if (stream.IsUsable)
                return stream;
            stream.Dispose();
        }
        return null;
    }

    void Release()
    {
        Volatile.Write(ref lastReleasedAt, time.GetTimestamp());
        Interlocked.Decrement(ref busy);
    }
}

/// <summary>One call of `Backup.ServeQueries`. Disposing it ends the call.</summary>
public sealed class AgentStream(IAsyncStreamReader<AgentResponse> responses, RpcCall call, Action onReleased)
    : IDisposable
{
    readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Released => released.Task;

    /// <summary>Awaited from the start, to notice when an idle agent disconnects.</summary>
    public Task<bool> FirstResponse { get; } = responses.MoveNext(call.Aborted);

    /// <summary>The call can be open for days, and its user may have lost the backup role meanwhile.</summary>
    public bool IsUsable => !call.Aborted.IsCancellationRequested && call.Stream!.IsAuthorized;

    public AgentResponse Current => responses.Current;

    public async Task<bool> StartAsync(AgentQuery query, CancellationToken cancellationToken)
    {
        await call.Stream!.WriteAsync(query, cancellationToken);
        return await FirstResponse.WaitAsync(cancellationToken);
    }

    public async Task<bool> MoveNextAsync(CancellationToken cancellationToken) =>
        await responses.MoveNext(cancellationToken);

    public void Dispose()
    {
        if (released.TrySetResult())
            onReleased();
    }
}
