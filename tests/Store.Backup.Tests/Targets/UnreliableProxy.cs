using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Store.Backup.Tests;

/// <summary>
/// A TCP proxy for an HTTP server that injects errors, delays, and truncated requests and responses. A seed determines
/// the faults.
/// </summary>
sealed class UnreliableProxy : IAsyncDisposable
{
    readonly TcpListener listener = new(IPAddress.Loopback, 0);
    readonly CancellationTokenSource stopping = new();
    readonly IPEndPoint server;
    readonly Random random;
    readonly Task accepting;

    public UnreliableProxy(Uri server, int seed)
    {
        this.server = new(IPAddress.Loopback, server.Port);
        random = new(seed);
        listener.Start();
        accepting = AcceptAsync();
    }

    public Uri Url => new($"http://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}");

    /// <summary>
    /// The fraction of connections into which a fault is injected. With a value of 1, every request fails as if the
    /// server were down.
    /// </summary>
    public double FaultRate { get; set; }

    public int Faults { get; private set; }

    async Task AcceptAsync()
    {
        while (true)
        {
            TcpClient client;
            try
            {
                client = await listener.AcceptTcpClientAsync(stopping.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException)
            {
                return;
            }
            _ = ServeAsync(client);
        }
    }

    async Task ServeAsync(TcpClient client)
    {
        using var _ = client;
        try
        {
            var fault = NextFault();
            if (fault is Fault.Error500 or Fault.Error503)
                await RejectAsync(client, fault);
            else
                await ForwardAsync(client, fault);
        }
        catch (Exception e)
            when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The client or the server closed the connection.
        }
    }

    Fault NextFault()
    {
        lock (random)
        {
            if (random.NextDouble() >= FaultRate)
                return Fault.None;
            Faults++;
            if (FaultRate >= 1)
                return Fault.Error503;
            return (Fault)random.Next(1, 6);
        }
    }

    /// <summary>Reads the start of the request, responds with an error and closes the connection.</summary>
    async Task RejectAsync(TcpClient client, Fault fault)
    {
        var buffer = new byte[64 << 10];
        if (await client.GetStream().ReadAsync(buffer, stopping.Token) == 0)
            return;
        var status = fault == Fault.Error500 ? "500 Internal Server Error" : "503 Slow Down";
        await client
            .GetStream()
            .WriteAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"),
                stopping.Token
            );
    }

    async Task ForwardAsync(TcpClient client, Fault fault)
    {
        if (fault == Fault.Delay)
            await Task.Delay(300, stopping.Token);
        using var upstream = new TcpClient();
        await upstream.ConnectAsync(server, stopping.Token);
        // A fault truncates either the request or the response. Healthy connections are also closed eventually, because
        // a single reused connection would otherwise carry all requests.
        var up = CopyAsync(client, upstream, fault == Fault.CutRequest ? Budget() : long.MaxValue);
        var down = CopyAsync(
            upstream,
            client,
            fault == Fault.TruncateResponse ? Budget()
                : FaultRate > 0 ? 5 * Budget()
                : long.MaxValue
        );
        await Task.WhenAny(up, down);
    }

    long Budget()
    {
        lock (random)
            return random.Next(1, 4000);
    }

    async Task CopyAsync(TcpClient from, TcpClient to, long budget)
    {
        var buffer = new byte[64 << 10];
        while (await from.GetStream().ReadAsync(buffer, stopping.Token) is > 0 and var count && FaultRate < 1)
        {
            var part = (int)Math.Min(count, budget);
            await to.GetStream().WriteAsync(buffer.AsMemory(0, part), stopping.Token);
            if ((budget -= part) == 0)
                return;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        listener.Dispose();
        await accepting;
        stopping.Dispose();
    }

    enum Fault
    {
        None,
        Delay,
        CutRequest,
        TruncateResponse,
        Error500,
        Error503,
    }
}
