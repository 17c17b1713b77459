using System.Buffers;

namespace Store.Net.Listeners;

/// <summary>
/// The protocol detected on a connection. For <see cref="Tls"/>, the HTTP version is negotiated with ALPN during the
/// handshake.
/// </summary>
public enum ClientProtocol
{
    Http1,
    Http2,
    Tls,
}

/// <summary>
/// Distinguishes HTTP/2 with prior knowledge from HTTP/1.1 by the first bytes of a connection (RFC 9113 §3.4).
/// </summary>
public static class ProtocolPreface
{
    public static ReadOnlySpan<byte> Http2 => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>
    /// Returns the protocol, or <c>null</c> if the bytes received so far could belong to either protocol. No HTTP/1.1
    /// request starts with the HTTP/2 preface, because the preface contains "HTTP/2.0". One byte is usually enough,
    /// because only the PUT, POST, PATCH and PROPFIND methods start with the same letter as the preface.
    /// </summary>
    public static ClientProtocol? Detect(in ReadOnlySequence<byte> bytes)
    {
        Span<byte> start = stackalloc byte[Http2.Length];
        var count = (int)Math.Min(bytes.Length, Http2.Length);
        bytes.Slice(0, count).CopyTo(start);
        if (!Http2.StartsWith(start[..count]))
            return ClientProtocol.Http1;
        return count == Http2.Length ? ClientProtocol.Http2 : null;
    }
}
