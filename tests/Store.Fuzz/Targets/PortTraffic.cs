using System.IO.Compression;
using System.Net.Sockets;
using Google.Protobuf;
using Store.Node.Peers;
using Store.Server.Tests;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes a port of an embedded member. The records are sent on one connection, with a pause after each record. On the
/// client port, this covers protocol detection, HTTP/1.1, the gateway, WebSocket, HTTP/2 headers and gRPC framing.
/// </summary>
sealed class PortTraffic(bool isPeer) : Parser
{
    const int MaxRecords = 4;
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(3);
    static readonly string[] Pages = ["/health?serializable=true&exclude=NOSPACE", "/readyz?verbose", "/version"];

    static readonly byte[] Response = new byte[64 << 10];

    public override IEnumerable<string> Tokens =>
        [
            "Transfer-Encoding: chunked\r\n",
            "Expect: 100-continue\r\n",
            "Origin: http://a\r\n",
            "Authorization: a.1\r\n",
            "Grpc-Timeout: 99999999H\r\n",
            "Grpc-Metadata-a: b\r\n",
            "Accept-Encoding: gzip\r\n",
            "OPTIONS",
            "-bin",
            ".xn--",
            "%00",
            "/../",
        ];

    public override long MaxAllocatedBytes(int inputBytes) => EmbeddedMember.MaxAllocatedBytes;

    public override IEnumerable<byte[]> Seeds() => isPeer ? PeerSeeds() : ClientSeeds();

    public override void Run(byte[] input) => Exchange(isPeer, Records.Split(input).Take(MaxRecords));

    public static byte[] Upgrade(PeerHandshake hello)
    {
        var headers = hello
            .Headers(key: "AAAAAAAAAAAAAAAAAAAAAA==")
            .Select(header => $"{header.Name}: {header.Value}\r\n");
        return Http("GET", PeerHandshake.Path, string.Concat(headers), []);
    }

    /// <summary>Sends the records on one connection, and waits until the member has closed it.</summary>
    public static void Exchange(bool isPeer, IEnumerable<byte[]> records)
    {
        using var socket = EmbeddedMember.Connect(isPeer);
        try
        {
            foreach (var record in records)
            {
                _ = socket.Send(record);
                // Read until the member stops sending or closes the connection.
                while (socket.Poll(Pause, SelectMode.SelectRead) && socket.Receive(Response) > 0) { }
            }
            socket.Shutdown(SocketShutdown.Send);
            while (socket.Receive(Response) > 0) { }
        }
        catch (SocketException)
        {
            // The member closed the connection first.
        }
        EmbeddedMember.RequireHealthy();
    }

    static IEnumerable<byte[]> PeerSeeds()
    {
        foreach (var path in new[] { "/members", "/version", "/raft/probing", "/health" })
            yield return Http("GET", path, "", []);
        yield return Upgrade(new(PeerChannel.Messages, ClusterId: 1, new(2), new(3), ["http://a:1"], 4, 5));
    }

    static IEnumerable<byte[]> ClientSeeds()
    {
        foreach (var path in Pages.Concat(["/console/", "/debug/vars"]))
            yield return Http("GET", path, "Origin: http://localhost\r\n", []);
        foreach (var path in new[] { "/v3/kv/txn", "/v3/watch", "/v3/lock/lock", "/v3/history/difference" })
        {
            var body = GatewayJson.Json(
                SampleMessages.Of(MethodRows.Table.FindRoute(path)!.Descriptor.InputType).Last()
            );
            yield return Http("POST", path, $"Content-Length: {body.Length}\r\nGrpc-Timeout: 1S\r\n", body);
            yield return Http("POST", path, "Transfer-Encoding: chunked\r\n", Utf8("2\r\n{}\r\n0\r\n\r\n"));
        }
        const string Grpc = "Content-Type: application/grpc\r\nContent-Length: 5\r\n";
        yield return Http("POST", "/etcdserverpb.KV/Put", Grpc, ServiceCalls.Framed([]));
        const string WebSocket =
            "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: Bearer, a.1\r\n";
        var watch = Utf8("""{"create_request":{"key":"YQ=="}}""");
        yield return Records.Join(
            Http("GET", "/v3/watch", WebSocket, []),
            [0x81, (byte)(0x80 | watch.Length), 0, 0, 0, 0, .. watch, 0x89, 0x80, 0, 0, 0, 0],
            [0x88, 0x82, 0, 0, 0, 0, 3, 232]
        );
        foreach (var path in new[] { "/etcdserverpb.KV/Put", "/etcdserverpb.Watch/Watch" })
        {
            var message = SampleMessages.Of(ServiceCalls.Methods[path].InputType).Last().ToByteArray();
            yield return Http2(path, [0x41, 19, .. "http://10.0.0.1:123"u8], ServiceCalls.Framed(message));
            // The :authority value is "a/a" in Huffman encoding.
            yield return Http2(path, [0x41, 0x82, 0x1B, 0x03], [1, .. ServiceCalls.Framed(Gzip(message))[1..]]);
        }
    }

    static byte[] Http(string method, string path, string headers, byte[] body) =>
        [.. Utf8($"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n"), .. body];

    static byte[] Http2(string path, byte[] hostHeader, byte[] body)
    {
        const byte Data = 0,
            Headers = 1,
            Settings = 4;
        static byte[] Header(string name, string value) =>
            [0x40, (byte)name.Length, .. Utf8(name), (byte)value.Length, .. Utf8(value)];
        static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
            [0, (byte)(payload.Length >> 8), (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];

        byte[] block =
        [
            0x83, // :method POST
            0x86, // :scheme http
            .. Header(":path", path),
            .. hostHeader,
            .. Header("content-type", "application/grpc"),
            .. Header("grpc-encoding", "gzip"),
            .. Header("grpc-timeout", "1S"),
        ];
        return
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8,
            .. Frame(Settings, 0, 0, []),
            .. Frame(Headers, flags: 4, stream: 1, block),
            .. Frame(Data, flags: 1, stream: 1, body),
        ];
    }

    static byte[] Gzip(byte[] message)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write(message);
        return packed.ToArray();
    }
}
