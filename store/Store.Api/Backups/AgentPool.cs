using System.Collections.Concurrent;
using Grpc.Core;
using Store.Protocol.Backup;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.Api.Backups;

/// <summary>
/// Tracks the <c>Backup.ServeQueries</c> streams that backup agents keep open to this member. Each stream serves one
/// query about backups or compacted revisions, and the agent then opens another.
/// </summary>
public sealed class AgentPool(TimeProvider time)
{
    static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(30),
        ReconnectTimeout = TimeSpan.FromSeconds(3),
        PollInterval = TimeSpan.FromMilliseconds(20);

    readonly ConcurrentDictionary<AgentStream, bool> idle = new();

    /// <summary>
    /// Maps each client to its active session, which is the only session of that client that may acquire streams.
    /// Allowing only one call per client keeps a busy client from starving other clients.
    /// </summary>
    readonly ConcurrentDictionary<Client, AgentSession> activeSessions = new();
    readonly Client member = new("member");
    int busy;
    long lastReleasedAt = long.MinValue;

    public bool IsEmpty => idle.IsEmpty && Volatile.Read(ref busy) == 0;

    /// <summary>
    /// Adds an agent's stream to the pool, and returns when the stream has served a query or the agent has
    /// disconnected.
    /// </summary>
    public async Task ServeAsync(IAsyncStreamReader<AgentResponse> responses, RpcCall call)
    {
        var stream = new AgentStream(responses, call, Release);
        idle[stream] = true;
        var done = stream.Released.WaitAsync(call.Aborted);
        await Task.WhenAny(done, stream.FirstResponse);
        // If the stream is still idle, the agent has closed it or has sent a response without a query.
        if (!idle.TryRemove(stream, out _))
            await done;
    }

    /// <summary>Waits for an idle stream, which the caller must dispose.</summary>
    public async Task<AgentStream> AcquireAsync(AgentSession session, CancellationToken cancellationToken)
    {
        for (var started = time.GetTimestamp(); ; )
        {
            var isActive = activeSessions.GetOrAdd(session.Client, session) == session;
            if (isActive && TryAcquire() is { } stream)
                return stream;
            var releasedAt = Volatile.Read(ref lastReleasedAt);
            var mayReconnect = releasedAt != long.MinValue && time.GetElapsedTime(releasedAt) <= ReconnectTimeout;
            if (isActive && !mayReconnect && IsEmpty)
                throw AgentErrors.NoAgent;
            if (time.GetElapsedTime(started) > QueueTimeout)
                throw AgentErrors.Busy;
            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    /// <summary>Returns the latest revision that the backups contain, or 0 if no agent reports one.</summary>
    public async Task<long> FindBackedUpRevisionAsync(CancellationToken cancellationToken)
    {
        try
        {
            var session = new AgentSession(this, member, mayReadData: false, cancellationToken);
            var response = await session.QueryAsync(new() { Backups = new() }).FirstAsync(cancellationToken);
            return response.Backups?.RecoverableRevision ?? 0;
        }
        catch (RpcException)
        {
            return 0;
        }
    }

    public void EndSession(AgentSession session) => activeSessions.TryRemove(new(session.Client, session));

    AgentStream? TryAcquire()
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

/// <summary>One call to <c>Backup.ServeQueries</c>. Disposing it completes the call.</summary>
public sealed class AgentStream(IAsyncStreamReader<AgentResponse> responses, RpcCall call, Action onReleased)
    : IDisposable
{
    readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Released => released.Task;

    /// <summary>
    /// The task that reads the agent's first response. The read starts immediately so that the pool notices when an
    /// idle agent disconnects.
    /// </summary>
    public Task<bool> FirstResponse { get; } = responses.MoveNext(call.Aborted);

    /// <summary>
    /// Whether the stream is still connected and authorized. The call can stay open for days, during which its user may
    /// lose the backup role.
    /// </summary>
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
