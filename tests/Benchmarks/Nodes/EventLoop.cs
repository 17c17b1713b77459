using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Benchmarks;

/// <summary>
/// The thread that sends all writes and receives all events of a modeled cluster. A full gRPC client would take more
/// CPU time than the members. Only <see cref="InvokeAsync"/> may be called from other threads.
/// </summary>
sealed class EventLoop(LoopbackCluster cluster, IReadOnlyList<MemberProcess> endpoints, CancellationToken stop)
{
    readonly ConcurrentQueue<Action> posted = new();
    readonly Dictionary<Http2Connection, Action> lossHandlers = [];
    Poller? poller;

    /// <summary>Calls <paramref name="tick"/> at least once per millisecond, until the loop is stopped.</summary>
    public void Run(Action tick)
    {
        Action<Http2Connection> lose = Lose;
        while (!stop.IsCancellationRequested)
        {
            while (posted.TryDequeue(out var action))
                action();
            tick();
            (poller ??= new([.. lossHandlers.Keys])).Poll(1, lose);
        }
        foreach (var connection in lossHandlers.Keys)
            connection.Dispose();
    }

    public Task<T> InvokeAsync<T>(Func<T> function)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        posted.Enqueue(() => result.SetResult(function()));
        return result.Task.WaitAsync(stop);
    }

    public Task InvokeAsync(Action action) =>
        InvokeAsync(() =>
        {
            action();
            return true;
        });

    /// <summary>Connects to a member after a delay, without blocking the loop.</summary>
    /// <param name="lost">Called once, if the attempt fails or the member closes the connection.</param>
    public void Connect(
        int member,
        TimeSpan delay,
        string path,
        IStreamHandler handler,
        Action<Http2Connection> connected,
        Action lost
    ) =>
        _ = Task.Run(
            async () =>
            {
                await Task.Delay(delay, stop);
                try
                {
                    var address = new IPEndPoint(IPAddress.Loopback, endpoints[member].ClientPort);
                    var connection = new Http2Connection(address, path, handler, certificates: cluster.Certificates);
                    posted.Enqueue(() =>
                    {
                        (lossHandlers[connection], poller) = (lost, null);
                        connected(connection);
                    });
                }
                catch (Exception e) when (e is SocketException or IOException)
                {
                    posted.Enqueue(lost);
                }
            },
            stop
        );

    /// <summary>Closes a connection after the current poll, and reports it as lost.</summary>
    public void Close(Http2Connection connection) => posted.Enqueue(() => Lose(connection));

    void Lose(Http2Connection connection)
    {
        if (!lossHandlers.Remove(connection, out var lost))
            return;
        poller = null;
        connection.Dispose();
        lost();
    }
}
