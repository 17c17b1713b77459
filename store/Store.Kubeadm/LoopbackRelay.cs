using System.Net;
using System.Net.Sockets;

namespace Store.Kubeadm;

/// <summary>
/// Relays the local API server's connections to another member while this node has none. The API server then stays
/// available, and the kubelet, which may use only that API server, can start pods without waiting for timeouts. TLS
/// passes through unchanged, because kubeadm issues every member's certificate for the loopback address too.
/// </summary>
sealed class LoopbackRelay(Uri local, Uri target) : IAsyncDisposable
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a connection is held while the other member is being replaced. gRPC waits for 20 s.</summary>
    static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(15);

    readonly CancellationTokenSource disposed = new();
    TcpListener? listener;

    /// <summary>
    /// Starts listening. The migration also works without the relay, so a port in use is not an error.
    /// </summary>
    public void Start()
    {
        listener = new(
            local.HostNameType == UriHostNameType.IPv6 ? IPAddress.IPv6Loopback : IPAddress.Loopback,
            local.Port
        );
        try
        {
            listener.Start();
            _ = AcceptAsync(listener, disposed.Token);
        }
        catch (SocketException)
        {
            ReleasePort();
        }
    }

    /// <summary>Frees the port for the new member. Open connections are relayed until the relay is disposed.</summary>
    public void ReleasePort() => listener?.Dispose();

    public async ValueTask DisposeAsync()
    {
        ReleasePort();
        await disposed.CancelAsync();
        disposed.Dispose();
    }

    async Task AcceptAsync(TcpListener from, CancellationToken cancellation)
    {
        try
        {
            while (true)
                _ = RelayAsync(await from.AcceptTcpClientAsync(cancellation), cancellation);
        }
        catch (Exception e) when (IsClosed(e))
        {
            // The port was released.
        }
    }

    async Task RelayAsync(TcpClient client, CancellationToken cancellation)
    {
        using var accepted = client;
        try
        {
            using var member = await ConnectAsync(cancellation);
            client.NoDelay = true;
            member.NoDelay = true;
            var near = client.GetStream();
            var far = member.GetStream();
            await Task.WhenAny(near.CopyToAsync(far, cancellation), far.CopyToAsync(near, cancellation));
        }
        catch (Exception e) when (IsClosed(e))
        {
            // The API server reconnects.
        }
    }

    async Task<TcpClient> ConnectAsync(CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(HoldTime);
        while (true)
        {
            var member = new TcpClient();
            try
            {
                await member.ConnectAsync(target.DnsSafeHost, target.Port, timeout.Token);
                return member;
            }
            catch (Exception e) when (IsClosed(e))
            {
                member.Dispose();
            }
            await Task.Delay(RetryDelay, timeout.Token);
        }
    }

    static bool IsClosed(Exception e) =>
        e is SocketException or IOException or OperationCanceledException or InvalidOperationException;
}
