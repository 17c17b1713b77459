using System.Net;
using System.Net.Sockets;

namespace Benchmarks;

/// <summary>
/// Simulates three abusive clients that try to monopolize a member, each from its own IP address. The command line is
/// <c>Benchmarks attack PORT SECONDS [KINDS]</c>.
/// The clients run in a separate process with the lowest priority. Real attackers use their own machines, so the
/// benchmark should measure only the effect on the member and not the CPU usage of the clients.
/// </summary>
sealed class BadClients(int port, TimeSpan time) : IDisposable
{
    const int RequestsInFlight = 10_000;
    const int Connections = 10;
    const int SilentConnections = 500;
    const int GreedyConnections = 20;
    const int ReadsPerConnection = 100;

    readonly CancellationTokenSource stop = new(time);

    public void Dispose() => stop.Dispose();

    /// <summary>Runs the selected attacks.</summary>
    /// <param name="kinds">
    /// Any combination of "flood", "read" and "silent". With any other value, the method only waits, which provides a
    /// baseline measurement.
    /// </param>
    public async Task RunAsync(string kinds)
    {
        var all = new List<Task>();
        if (kinds.Contains("flood", StringComparison.Ordinal))
        {
            all.Add(OnThread(() => KeepInFlight(new PutWorkload())));
            all.Add(OnThread(() => KeepInFlight(new GetWorkload())));
        }
        if (kinds.Contains("read", StringComparison.Ordinal))
            all.Add(RequestWithoutReadingAsync());
        if (kinds.Contains("silent", StringComparison.Ordinal))
            all.Add(OpenIdleConnectionsAsync());
        if (all.Count == 0)
            await Task.Delay(time);
        await Task.WhenAll(all);
    }

    /// <summary>
    /// Runs one half of the flood attack, either the puts or the gets. Reconnects if the member closes the connection.
    /// </summary>
    void KeepInFlight(IWorkload workload)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                using var loop = new LoadLoop(
                    [new IPEndPoint(IPAddress.Loopback, port)],
                    workload,
                    Connections / 2,
                    RequestsInFlight / Connections,
                    IPAddress.Parse("127.0.0.2")
                );
                loop.Run(TimeSpan.Zero, time, () => { }, () => { });
                return;
            }
            catch (Exception exception) when (exception is IOException or SocketException)
            {
                Thread.Sleep(100);
            }
        }
    }

    /// <summary>Repeatedly requests all keys and never reads the responses.</summary>
    async Task RequestWithoutReadingAsync()
    {
        byte[] everything = [0, 0, 0, 0, 6, 0x0a, 1, 0, 0x12, 1, 0];
        var open = new Queue<RawConnection>();
        while (!stop.IsCancellationRequested)
        {
            var connection = await RawConnection.OpenHttp2Async(
                port,
                CancellationToken.None,
                IPAddress.Parse("127.0.0.3")
            );
            open.Enqueue(connection);
            for (var read = 0; read < ReadsPerConnection; read++)
            {
                var stream = 2 * read + 1;
                byte[] request =
                [
                    .. RawConnection.Frame(
                        RawConnection.Headers,
                        RawConnection.EndHeaders,
                        stream,
                        RawConnection.CallHeaders("/etcdserverpb.KV/Range")
                    ),
                    .. RawConnection.Frame(RawConnection.Data, RawConnection.EndStream, stream, everything),
                ];
                if (!await connection.TrySendAsync(request, CancellationToken.None))
                    break;
            }
            if (open.Count > GreedyConnections)
                open.Dequeue().Dispose();
            await Task.Delay(200, CancellationToken.None);
        }
        foreach (var connection in open)
            connection.Dispose();
    }

    async Task OpenIdleConnectionsAsync()
    {
        var open = new Queue<RawConnection>();
        while (!stop.IsCancellationRequested)
        {
            open.Enqueue(await RawConnection.OpenAsync(port, CancellationToken.None, IPAddress.Parse("127.0.0.4")));
            if (open.Count <= SilentConnections)
                continue;
            open.Dequeue().Dispose();
            await Task.Delay(10, CancellationToken.None);
        }
        foreach (var connection in open)
            connection.Dispose();
    }

    static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
