using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Store.Server.Tests;

/// <summary>
/// A DNS server on loopback that serves a fixed set of SRV records, or their hosts for a PTR query. Like a real server,
/// it compresses record names with a pointer to the question, and sends a large answer only over TCP.
/// </summary>
sealed class FakeDnsServer : IDisposable
{
    /// <summary>The top-level domain for which the server returns SERVFAIL.</summary>
    public const string FailingDomain = "unreached";

    const byte PtrType = 12;
    const int MaxDatagramBytes = 512;

    readonly UdpClient socket = new(new IPEndPoint(IPAddress.Loopback, Ports.Allocate()));
    readonly TcpListener listener;
    readonly Dictionary<string, (int Priority, int Port, string Host)[]> records;

    public FakeDnsServer(Dictionary<string, (int Priority, int Port, string Host)[]> records)
    {
        this.records = records;
        listener = new(EndPoint);
        listener.Start();
        _ = ServeAsync(AnswerDatagramAsync);
        _ = ServeAsync(AnswerConnectionAsync);
    }

    public IPEndPoint EndPoint => (IPEndPoint)socket.Client.LocalEndPoint!;

    public void Dispose()
    {
        socket.Dispose();
        listener.Dispose();
    }

    static async Task ServeAsync(Func<Task> answerNext)
    {
        try
        {
            while (true)
                await answerNext();
        }
        catch (Exception exception) when (exception is ObjectDisposedException or SocketException)
        {
            // The test has finished and closed the socket.
        }
    }

    async Task AnswerDatagramAsync()
    {
        var datagram = await socket.ReceiveAsync();
        var response = Respond(datagram.Buffer);
        if (response.Length > MaxDatagramBytes)
        {
            // Returns only the question, with the flag for a truncated response.
            response = datagram.Buffer;
            (response[2], response[3]) = (0x83, 0x80);
        }
        await socket.SendAsync(response, datagram.RemoteEndPoint);
    }

    async Task AnswerConnectionAsync()
    {
        using var client = await listener.AcceptTcpClientAsync();
        var stream = client.GetStream();
        var length = new byte[2];
        await stream.ReadExactlyAsync(length);
        var query = new byte[length[0] << 8 | length[1]];
        await stream.ReadExactlyAsync(query);
        var response = Respond(query);
        await stream.WriteAsync((byte[])[(byte)(response.Length >> 8), (byte)response.Length, .. response]);
    }

    byte[] Respond(byte[] datagram)
    {
        var labels = new List<string>();
        var at = 12;
        for (; datagram[at] != 0; at += 1 + datagram[at])
            labels.Add(Encoding.ASCII.GetString(datagram, at + 1, datagram[at]));
        var type = datagram[at + 2];
        var found = records.GetValueOrDefault(string.Join('.', labels)) ?? [];
        var errorFlags = labels[^1] == FailingDomain ? 0x82 : 0x83;
        var response = new List<byte>(datagram);
        response[2] = 0x81;
        response[3] = (byte)(found.Length == 0 ? errorFlags : 0x80);
        response[7] = (byte)found.Length;
        foreach (var (priority, port, host) in found)
        {
            byte[] service = type == PtrType ? [] : [0, (byte)priority, 0, 1, (byte)(port >> 8), (byte)port];
            byte[] data = [.. service, .. host.Split('.').SelectMany(Label), 0];
            response.AddRange([0xC0, 12, 0, type, 0, 1, 0, 0, 0, 60, 0, (byte)data.Length, .. data]);
        }
        return [.. response];
    }

    static byte[] Label(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
}
