using System.Buffers;
using System.Collections.Immutable;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Store.Net.Connections;

namespace Store.Net.Listeners;

/// <summary>
/// One socket that serves HTTP/2 with prior knowledge (gRPC), HTTP/1.1 and, as in etcd, TLS. Kestrel treats every
/// plaintext connection of a mixed endpoint as HTTP/1.1. So each protocol has its own Kestrel endpoint, and <see
/// cref="AcceptLoopAsync"/> routes connections by their first bytes.
/// </summary>
/// <param name="listener">Already bound. Connections wait in its backlog until <see cref="Release"/>.</param>
public sealed class SharedPort(
    IConnectionListener listener,
    ImmutableArray<ClientProtocol> protocols,
    ConnectionLimit limit,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    /// <summary>A connection that has not shown its protocol by then is closed: it may be a port scan or a client that
    /// died.</summary>
    public static readonly TimeSpan RecognitionTimeMax = TimeSpan.FromSeconds(10);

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

    /// <summary>Each has its endpoint.</summary>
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

    /// <summary>Lets clients in.</summary>
    public void Release()
    {
        lock (gate)
        {
            released = true;
            StartAccepting();
        }
    }

    /// <summary>Only when all endpoints are there: a connection must never wait for one that is still to
    /// come.</summary>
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
                // Not awaited: a slow connection keeps nobody waiting but itself.
                _ = RecognizeAsync(connection);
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

    async Task RecognizeAsync(ConnectionContext connection)
    {
        try
        {
            var protocol = Protocols is [var only] ? only : await PeekAsync(connection.Transport.Input);
            if (protocol is { } known && accepted[(int)known].Writer.TryWrite(connection))
                return;
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException) { }

        await connection.DisposeAsync();
    }

    /// <summary>Null when the peer went away or the time was up. Leaves every byte in the pipe, and the next read
    /// returns at once.</summary>
    async Task<ClientProtocol?> PeekAsync(PipeReader input)
    {
        await using var timeout = time.CreateTimer(
            static reader => ((PipeReader)reader!).CancelPendingRead(),
            input,
            RecognitionTimeMax,
            Timeout.InfiniteTimeSpan
        );
        return await FirstBytes.PeekAsync(input, Recognize, stopping.Token);
    }

    ClientProtocol? Recognize(ReadOnlySequence<byte> start) =>
        start.FirstSpan is [FirstBytes.HandshakeRecord, ..] && Protocols.Contains(ClientProtocol.Tls)
            ? ClientProtocol.Tls
            : ProtocolPreface.Recognize(start);

    /// <summary>Takes no more connections; those that are there go on.</summary>
    public async ValueTask UnbindAsync()
    {
        await listener.UnbindAsync(CancellationToken.None);
        await stopping.CancelAsync();
        if (acceptLoop is { } running)
            await running;
        // A port that was never released has no accept loop to complete the queues that Kestrel waits on.
        foreach (var queue in accepted)
            queue.Writer.TryComplete();
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        await listener.DisposeAsync();
    }

    /// <summary>What Kestrel sees of the port: the connections of one protocol.</summary>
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

/// <summary>Lets Kestrel listen on a <see cref="SharedPortEndPoint"/>; every other address stays with the socket
/// transport.</summary>
public sealed class SharedPortListenerFactory : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => endpoint is SharedPortEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var queue = (SharedPortEndPoint)endpoint;
        return ValueTask.FromResult(queue.Port.Open(queue));
    }
}
