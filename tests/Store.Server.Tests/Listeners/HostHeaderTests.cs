using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Store.Net.Http2;
using Store.Net.Listeners;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>grpc-go ignores the :authority header, so etcd clients send arbitrary values in it.</summary>
[Tier2]
public sealed class HostHeaderTests
{
    const string Endpoints = "127.0.0.1:2379,127.0.0.2:2379";
    const byte Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4,
        GoAway = 7,
        Continuation = 9;
    const byte EndStream = 1,
        EndHeaders = 4,
        Padded = 8,
        Priority = 0x20;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("127.0.0.1:2379", "127.0.0.1:2379")]
    [InlineData("[::1]:2379", "[::1]:2379")]
    [InlineData("etcd-0.etcd.default.svc", "etcd-0.etcd.default.svc")]
    [InlineData("", "")]
    [InlineData("[]", "invalid")]
    [InlineData("[::1", "invalid")]
    [InlineData("a:", "invalid")]
    [InlineData(":2379", "invalid")]
    public void Only_invalid_host_values_are_replaced(string host, string expected) =>
        Assert.Equal(expected, HostHeaderEncoding.Instance.GetString(Encoding.UTF8.GetBytes(host).AsSpan()));

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    [InlineData("unix")]
    public async Task Any_host_header_value_is_accepted_in_any_position_and_encoding(string scheme)
    {
        var file = Path.Combine(Path.GetTempPath(), $"host-header-{Guid.NewGuid():N}");
        var port = Ports.Allocate();
        string[] flags = scheme == "https" ? ["--auto-tls"] : [];
        await using var store = await MemberProcess.StartSingleAsync(
            scheme == "unix" ? [$"--listen-client-urls=unix://{file},http://127.0.0.1:{port}"] : flags
        );
        await using var connection = await ConnectAsync(scheme, store.ClientPort, file);
        await connection.WriteAsync((byte[])[.. ProtocolPreface.Http2, .. Frame(Settings, 0, 0, [])], Token);
        var stream = -1;
        foreach (var (name, frames) in Requests())
        {
            stream += 2;
            byte[] range = [0, 0, 0, 0, 3, 0x0a, 1, (byte)'k'];
            await connection.WriteAsync((byte[])[.. frames(stream), .. Frame(Data, EndStream, stream, range)], Token);
            Assert.True(await IsServedAsync(connection, stream), name);
        }
        File.Delete(file);
    }

    [Fact]
    public async Task A_gRPC_C_core_client_with_multiple_addresses_is_served()
    {
        const string Python = "/usr/bin/python3";
        Prerequisite.RequireTier2("python3-grpcio");
        await using var store = await MemberProcess.StartSingleAsync();
        var script = $"""
            import grpc
            channel = grpc.insecure_channel("ipv4:127.0.0.1:{store.ClientPort},127.0.0.2:{store.ClientPort}")
            for _ in range(3):
                channel.unary_unary("/etcdserverpb.KV/Put")(b"\x0a\x01k", timeout=60)
            """;
        Shell.Run(Python, "-c", script).Succeeded();
    }

    /// <summary>
    /// Returns the requests to send on one connection, in order. The first request is valid, so the server cannot rely
    /// on checking only the first request of a connection.
    /// </summary>
    static IEnumerable<(string Name, Func<int, byte[]> Frames)> Requests()
    {
        byte[] method = [0x83],
            scheme = [0x86],
            path = [4, .. Text("/etcdserverpb.KV/Range")],
            rest = [0, .. Text("content-type"), .. Text("application/grpc"), 0, .. Text("te"), .. Text("trailers")];
        byte[] Block(byte[] host) => [.. method, .. scheme, .. path, .. host, .. rest];
        Func<int, byte[]> SingleFrame(byte[] block) => stream => Frame(Headers, EndHeaders, stream, block);
        var invalid = Block([1, .. Text(Endpoints)]);

        yield return ("a valid host", SingleFrame(Block([0x41, .. Text("store")])));
        yield return ("a literal name", SingleFrame(Block([0, .. Text(":authority"), .. Text(Endpoints)])));
        yield return ("a name from the dynamic table", SingleFrame(Block([0x7e, .. Text("#initially=[a;b]")])));
        yield return ("a field from the dynamic table", SingleFrame(Block([0xbe])));
        yield return ("first", SingleFrame([0x11, .. Text("/run/etcd.sock"), .. method, .. scheme, .. path, .. rest]));
        // The value is "##", which is encoded as two 12-bit codes.
        yield return ("Huffman", SingleFrame(Block([1, 0x83, 0xff, 0xaf, 0xfa])));
        yield return ("not UTF-8", SingleFrame(Block([1, 2, 0xff, 0xfe])));
        yield return ("empty", SingleFrame(Block([1, 0])));
        yield return ("absent", SingleFrame(Block([])));
        yield return ("with a Host header", SingleFrame([.. invalid, 0, .. Text("host"), .. Text("a,b")]));
        yield return ("a different scheme", SingleFrame([.. method, 6, .. Text("grpc"), .. invalid[2..]]));
        yield return ("padding and priority", stream =>
            Frame(Headers, EndHeaders | Padded | Priority, stream, [2, 0, 0, 0, 0, 15, .. invalid, 0, 0])
        );
        yield return ("split by a CONTINUATION frame", stream =>
            [.. Frame(Headers, 0, stream, invalid[..35]), .. Frame(Continuation, EndHeaders, stream, invalid[35..])]
        );
    }

    static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    static byte[] Frame(byte type, byte flags, int stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, (byte)stream, .. payload];

    /// <summary>Returns whether the call succeeded. Only a successful call has a response message.</summary>
    static async Task<bool> IsServedAsync(Stream connection, int stream)
    {
        var header = new byte[9];
        while (true)
        {
            await connection.ReadExactlyAsync(header, Token);
            await connection.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(header) >> 8], Token);
            if (header[3] == GoAway || (header[8] == stream && header[3] is Data or Reset))
                return header[3] == Data;
            if (header[8] == stream && header[3] == Headers && (header[4] & EndStream) != 0)
                return false;
        }
    }

    static async Task<Stream> ConnectAsync(string scheme, int port, string file)
    {
        if (scheme == "unix")
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(file), Token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        var tcp = await SocketDialer.ConnectAsync([IPAddress.Loopback], port, Token);
        if (scheme == "http")
            return tcp;
        var tls = new SslStream(tcp, false, (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync(new() { ApplicationProtocols = [SslApplicationProtocol.Http2] }, Token);
        return tls;
    }
}
