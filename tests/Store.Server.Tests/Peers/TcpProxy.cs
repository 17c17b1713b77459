using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Store.Server.Tests;

/// <summary>A wire between members that can be cut, and mended, while both ends live.</summary>
sealed class TcpProxy : IAsyncDisposable
{
    readonly TcpListener listener;
    readonly int target;
    readonly Lock gate = new();
    readonly List<Wire> open = [];
    readonly Task accepting;
    string? cut;
    bool drops;

    public TcpProxy(int port, int target)
    {
        this.target = target;
        listener = new(IPAddress.Loopback, port);
        listener.Start();
        accepting = AcceptAsync();
    }

    /// <summary>Closes all current and future connections whose first bytes contain the text.</summary>
    public void Cut(string text = "")
    {
        lock (gate)
        {
            cut = text;
            open.FindAll(IsCut).ForEach(wire => wire.Dispose());
            open.RemoveAll(IsCut);
        }
    }

    /// <summary>The connection that was opened last stays open and carries nothing any more, as when a firewall has
    /// forgotten it.</summary>
    public void SilenceNewest()
    {
        lock (gate)
            open[^1].IsSilent = true;
    }

    /// <summary>Discards everything from now on, also on new connections, and closes none.</summary>
    public void Drop()
    {
        lock (gate)
        {
            drops = true;
            open.ForEach(wire => wire.IsSilent = true);
        }
    }

    public void Mend()
    {
        lock (gate)
            cut = null;
    }

    bool IsCut(Wire wire) => cut is not null && wire.FirstBytes.Contains(cut, StringComparison.Ordinal);

    async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = CarryAsync(await listener.AcceptTcpClientAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // Disposed.
        }
    }

    async Task CarryAsync(TcpClient near)
    {
        using var wire = new Wire(near, new());
        try
        {
            var first = new byte[4096];
            var count = await near.Client.ReceiveAsync(first, SocketFlags.Peek);
            wire.FirstBytes = Encoding.Latin1.GetString(first, 0, count);
            lock (gate)
            {
                if (IsCut(wire))
                    return;
                wire.IsSilent = drops;
                open.Add(wire);
            }
            await wire.Far.ConnectAsync(IPAddress.Loopback, target);
            await Task.WhenAny(wire.CopyAsync(near, wire.Far), wire.CopyAsync(wire.Far, near));
        }
        catch (Exception e)
            when (e is SocketException or IOException or ObjectDisposedException or InvalidOperationException)
        {
            // Cut, or one end is gone.
        }
    }

    public async ValueTask DisposeAsync()
    {
        Cut();
        listener.Stop();
        await accepting;
        listener.Dispose();
    }

    sealed record Wire(TcpClient Near, TcpClient Far) : IDisposable
    {
        public volatile bool IsSilent;
        public string FirstBytes = "";

        public async Task CopyAsync(TcpClient from, TcpClient to)
        {
            var buffer = new byte[16 << 10];
            while (await from.GetStream().ReadAsync(buffer) is > 0 and var count)
                if (!IsSilent)
                    await to.GetStream().WriteAsync(buffer.AsMemory(0, count));
        }

        public void Dispose()
        {
            Near.Dispose();
            Far.Dispose();
        }
    }
}
