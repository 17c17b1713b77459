using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Testing;

/// <summary>
/// Proxies TCP connections between members and simulates network partitions while both members keep running.
/// </summary>
public sealed class TcpProxy : IAsyncDisposable
{
    readonly TcpListener listener;
    readonly int target;
    readonly Lock gate = new();
    readonly List<ProxiedConnection> open = [];
    readonly Task accepting;
    string? partitionMarker;
    bool dropsTraffic;

    public TcpProxy(int port, int target)
    {
        this.target = target;
        listener = new(IPAddress.Loopback, port);
        listener.Start();
        accepting = AcceptAsync();
    }

    /// <summary>The latency that is added in each direction. It does not limit the throughput.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The bandwidth of each direction of a connection, or 0 for no limit.</summary>
    public long BytesPerSecond { get; set; }

    /// <summary>If set, receives the bytes that each client sends. Read them once the clients have stopped.</summary>
    public ConcurrentQueue<MemoryStream>? Recordings { get; init; }

    /// <summary>Closes all current and future connections whose first bytes contain <paramref name="text"/>.</summary>
    public void Partition(string text = "")
    {
        lock (gate)
        {
            partitionMarker = text;
            open.FindAll(IsPartitioned).ForEach(connection => connection.Dispose());
            open.RemoveAll(IsPartitioned);
        }
    }

    /// <summary>
    /// Keeps the most recent connection open but discards its traffic, as a firewall does after it loses the
    /// connection's state.
    /// </summary>
    public void SilenceNewest()
    {
        lock (gate)
            open[^1].IsSilent = true;
    }

    /// <summary>Discards all further traffic, including on new connections, without closing any connection.</summary>
    public void Drop()
    {
        lock (gate)
        {
            dropsTraffic = true;
            open.ForEach(connection => connection.IsSilent = true);
        }
    }

    public void Heal()
    {
        lock (gate)
            partitionMarker = null;
    }

    bool IsPartitioned(ProxiedConnection connection) =>
        partitionMarker is not null && connection.FirstBytes.Contains(partitionMarker, StringComparison.Ordinal);

    async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ForwardAsync(await listener.AcceptTcpClientAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The proxy was disposed.
        }
    }

    async Task ForwardAsync(TcpClient downstream)
    {
        using var connection = new ProxiedConnection(downstream, new());
        try
        {
            var first = new byte[4096];
            var count = await downstream.Client.ReceiveAsync(first, SocketFlags.Peek);
            connection.FirstBytes = Encoding.Latin1.GetString(first, 0, count);
            lock (gate)
            {
                if (IsPartitioned(connection))
                    return;
                connection.IsSilent = dropsTraffic;
                open.Add(connection);
            }
            await connection.Upstream.ConnectAsync(IPAddress.Loopback, target);
            var recording = Recordings is null ? null : new MemoryStream();
            Recordings?.Enqueue(recording!);
            await Task.WhenAny(
                connection.CopyAsync(downstream, connection.Upstream, this, recording),
                connection.CopyAsync(connection.Upstream, downstream, this, recording: null)
            );
        }
        catch (Exception e)
            when (e is SocketException or IOException or ObjectDisposedException or InvalidOperationException)
        {
            // The proxy or one of the members closed the connection.
        }
    }

    public async ValueTask DisposeAsync()
    {
        Partition();
        listener.Stop();
        await accepting;
        listener.Dispose();
    }

    sealed record ProxiedConnection(TcpClient Downstream, TcpClient Upstream) : IDisposable
    {
        public volatile bool IsSilent;
        public string FirstBytes = "";

        public async Task CopyAsync(TcpClient from, TcpClient to, TcpProxy proxy, MemoryStream? recording)
        {
            var (buffer, written) = (new byte[16 << 10], Task.CompletedTask);
            while (await from.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                recording?.Write(buffer, 0, count);
                if (proxy.BytesPerSecond is > 0 and var rate)
                    await Task.Delay(TimeSpan.FromSeconds((double)count / rate));
                if (!IsSilent)
                    written = WriteAsync(to, buffer[..count], Task.WhenAll(written, Task.Delay(proxy.Delay)));
                if (proxy.Delay == TimeSpan.Zero)
                    await written;
            }
            await written;
        }

        static async Task WriteAsync(TcpClient to, byte[] data, Task due)
        {
            await due;
            await to.GetStream().WriteAsync(data);
        }

        public void Dispose()
        {
            Downstream.Dispose();
            Upstream.Dispose();
        }
    }
}
