using System.Text;

namespace Testing.Load;

/// <summary>
/// The HPACK header block of a gRPC request, built once per connection. As with a real client, the first request adds
/// its headers to the dynamic table, and each later request sends only seven one-byte indexes. The server therefore
/// does the same decoding work as in production.
/// </summary>
public sealed class RequestHeaders
{
    // Static table entries (RFC 7541, appendix A).
    const byte MethodPost = 0x80 | 3;
    const byte SchemeHttp = 0x80 | 6;
    const byte SchemeHttps = 0x80 | 7;
    const byte Authority = 1;
    const byte Path = 4;
    const byte ContentType = 31;
    const byte UserAgent = 58;
    const byte IncrementalIndexing = 0x40;
    const byte FirstDynamicEntry = 62;

    public RequestHeaders(string path, string authority, bool tls)
    {
        var scheme = tls ? SchemeHttps : SchemeHttp;
        List<byte> first = [MethodPost, scheme];
        Literal(first, Path, path);
        Literal(first, Authority, authority);
        Literal(first, ContentType, "application/grpc");
        first.Add(IncrementalIndexing);
        Text(first, "te");
        Text(first, "trailers");
        Literal(first, UserAgent, "benchmarks");
        FirstBlock = [.. first];
        // The dynamic table is indexed from the newest entry: user-agent is 62 and path is 66.
        SubsequentBlock =
        [
            MethodPost,
            scheme,
            .. Enumerable.Range(0, 5).Select(n => (byte)(0x80 | (FirstDynamicEntry + 4 - n))),
        ];
    }

    public byte[] FirstBlock { get; }
    public byte[] SubsequentBlock { get; }

    static void Literal(List<byte> block, byte staticName, string value)
    {
        block.Add((byte)(IncrementalIndexing | staticName));
        Text(block, value);
    }

    static void Text(List<byte> block, string text)
    {
        var bytes = Encoding.ASCII.GetBytes(text);
        if (bytes.Length > 126)
            throw new ArgumentOutOfRangeException(
                nameof(text),
                text,
                "Strings longer than 126 bytes need a multi-byte HPACK length, which is not implemented."
            );
        block.Add((byte)bytes.Length);
        block.AddRange(bytes);
    }
}
