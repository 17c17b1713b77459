using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Store.Net.Connections;

namespace Store.Net.Listeners;

/// <summary>
/// Serves HTTP/2 with prior knowledge (gRPC), HTTP/1.1 and TLS on one socket, as etcd does. Kestrel treats every
/// plaintext connection on a mixed endpoint as HTTP/1.1, so each protocol has its own Kestrel endpoint, and
/// <see cref="AcceptLoopAsync"/> routes connections by their first bytes.
/// </summary>
/// <param name="listener">
/// The bound listener. Connections wait in its backlog until <see cref="Release"/> is called.
/// </param>
public sealed class SharedPort(
    IConnectionListener listener,
    ImmutableArray<ClientProtocol> protocols,
    ConnectionLimit limit,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    /// <summary>
    /// The time after which a connection is closed if its protocol is still unknown. Such a connection may be a port
    /// scan or a crashed client.
    /// </summary>
    public static readonly TimeSpan ProtocolDetectionTimeout = TimeSpan.FromSeconds(10);

    readonly CancellationTokenSource stopping = new();
    readonly Channel<ConnectionContext>[] accepted =
    [
        .. Enum.GetValues<ClientProtocol>().Select(_ => Channel.CreateUnbounded<ConnectionContext>()),
    ];
    readonly Lock gate = new();
    Task? acceptLoop;
    int open;
    bool released;

    public EndPoint EndPoint => listener.EndPoint;

    /// <summary>The protocols served on this port, each of which has its own Kestrel endpoint.</summary>
    public ImmutableArray<ClientProtocol> Protocols => protocols;

    public SharedPortEndPoint For(ClientProtocol protocol) => new(this, protocol);

    internal IConnectionListener Open(SharedPortEndPoint endPoint)
    {
        lock (gate)
        {
            open++;
            StartAccepting();
        }

        return new ProtocolListener(this, endPoint);
    }

    /// <summary>Allows the port to start accepting connections.</summary>
    public void Release()
    {
        lock (gate)
        {
            released = true;
            StartAccepting();
        }
    }

    /// <summary>
    /// Starts the accept loop once all endpoints are registered, so that a connection never waits for a missing
    /// endpoint.
    /// </summary>
    void StartAccepting()
    {
        if (released && open == Protocols.Length)
            acceptLoop ??= AcceptLoopAsync();
    }

    async Task AcceptLoopAsync()
    {
        try
        {
            while (await listener.AcceptAsync(stopping.Token) is { } connection)
            {
                limit.Enter(connection);
                // The task is not awaited, so a slow connection does not delay other connections.
                _ = RouteAsync(connection);
                await limit.PauseWhileFullAsync(stopping.Token);
            }
        }
        catch (OperationCanceledException) { }
        catch (Exception exception)
        {
            ListenerLog.AcceptFailed(logger, EndPoint.ToString()!, exception);
        }
        finally
        {
            foreach (var queue in accepted)
                queue.Writer.TryComplete();
        }
    }

    async Task RouteAsync(ConnectionContext connection)
    {
        try
        {
            var protocol = Protocols is [var only] ? only : await PeekAsync(connection);
            if (protocol is { } known && accepted[(int)known].Writer.TryWrite(connection))
                return;
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException) { }

        await connection.DisposeAsync();
    }

    /// <summary>
    /// Detects the protocol, or returns <c>null</c> if the client disconnects or the timeout expires. No bytes are
    /// consumed from the pipe, and the next read returns immediately.
    /// </summary>
    async Task<ClientProtocol?> PeekAsync(ConnectionContext connection)
    {
        var input = connection.Transport.Input;
        await using var timeout = time.CreateTimer(
            _ =>
            {
                InitialRead.LogTimeout(connection);
                input.CancelPendingRead();
            },
            state: null,
            ProtocolDetectionTimeout,
            Timeout.InfiniteTimeSpan
        );
        return await InitialRead.PeekAsync(input, DetectProtocol, stopping.Token);
    }

    ClientProtocol? DetectProtocol(ReadOnlySequence<byte> start) =>
        start.FirstSpan is [InitialRead.HandshakeRecord, ..] && Protocols.Contains(ClientProtocol.Tls)
            ? ClientProtocol.Tls
            : ProtocolPreface.Detect(start);

    /// <summary>Stops accepting connections. Existing connections are not affected.</summary>
    public async ValueTask UnbindAsync()
    {
        await listener.UnbindAsync(CancellationToken.None);
        await stopping.CancelAsync();
        if (acceptLoop is { } running)
            await running;
        // Complete the queues that Kestrel waits on. The accept loop normally does this, but it never runs if Release
        // was not called.
        foreach (var queue in accepted)
            queue.Writer.TryComplete();
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        await listener.DisposeAsync();
    }

    /// <summary>Exposes the connections of one protocol to Kestrel.</summary>
    sealed class ProtocolListener(SharedPort port, SharedPortEndPoint endPoint) : IConnectionListener
    {
        public EndPoint EndPoint => endPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            var reader = port.accepted[(int)endPoint.Protocol].Reader;
            while (await reader.WaitToReadAsync(cancellationToken))
                if (reader.TryRead(out var connection))
                    return connection;
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => port.UnbindAsync();

        public ValueTask DisposeAsync() => default;
    }
}

/// <summary>The Kestrel address of one protocol of a <see cref="SharedPort"/>.</summary>
public sealed class SharedPortEndPoint(SharedPort port, ClientProtocol protocol) : EndPoint
{
    public SharedPort Port => port;

    public ClientProtocol Protocol => protocol;

    public override string ToString() => port.EndPoint.ToString()!;
}

/// <summary>
/// Lets Kestrel listen on a <see cref="SharedPortEndPoint"/>. The socket transport handles all other addresses.
/// </summary>
public sealed class SharedPortListenerFactory : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => endpoint is SharedPortEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var queue = (SharedPortEndPoint)endpoint;
        return ValueTask.FromResult(queue.Port.Open(queue));
    }
}
