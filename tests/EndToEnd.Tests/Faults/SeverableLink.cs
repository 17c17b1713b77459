using System.Net;
using System.Net.Sockets;

namespace EndToEnd.Tests;

/// <summary>
/// A TCP proxy in front of a member's peer port. After a call to <see cref="DropNext"/>, the proxy drops the next large
/// inbound message and closes the connection that carried it.
/// </summary>
sealed class SeverableLink : IAsyncDisposable
{
    /// <summary>The minimum size of a message to drop. Heartbeats and their responses are smaller.</summary>
    const int LargeBytes = 8 * 1024;

    readonly TcpListener listener;
    readonly int target;
    readonly CancellationTokenSource stopping = new();
    readonly Task accepting;
    int dropState;

    public SeverableLink(int port, int target)
    {
        this.target = target;
        listener = new(IPAddress.Loopback, port);
        listener.Start();
        accepting = AcceptAsync();
    }

    /// <summary>Drops the next large message. Later connections are not affected.</summary>
    public void DropNext() => Interlocked.Exchange(ref dropState, 1);

    public bool HasDropped => Volatile.Read(ref dropState) == 2;

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        listener.Stop();
        await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
    }

    async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
                connections.Add(ForwardAsync(await listener.AcceptTcpClientAsync(stopping.Token)));
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            await Task.WhenAll(connections);
        }
    }

    async Task ForwardAsync(TcpClient from)
    {
        using var to = new TcpClient();
        using (from)
        {
            try
            {
                await to.ConnectAsync(IPAddress.Loopback, target, stopping.Token);
                (from.NoDelay, to.NoDelay) = (true, true);
                // When either direction closes, close both.
                await Task.WhenAny(
                    CopyAsync(from.GetStream(), to.GetStream(), isInbound: true),
                    CopyAsync(to.GetStream(), from.GetStream(), isInbound: false)
                );
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException)
            {
                // The member is not running, or the test has finished.
            }
        }
    }

    async Task CopyAsync(NetworkStream from, NetworkStream to, bool isInbound)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer, stopping.Token) is > 0 and var count)
            {
                if (isInbound && count >= LargeBytes && Interlocked.CompareExchange(ref dropState, 2, 1) == 1)
                    return;
                await to.WriteAsync(buffer.AsMemory(0, count), stopping.Token);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // One side disconnected.
        }
    }
}
