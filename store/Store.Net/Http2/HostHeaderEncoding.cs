using System.Buffers;
using System.Text;

namespace Store.Net.Http2;

/// <summary>
/// Decodes the :authority pseudo-header of HTTP/2 requests, and substitutes <see cref="Replacement"/> for a value that
/// is not a valid host.
/// </summary>
/// <remarks>
/// grpc-go ignores this header, so etcd clients send arbitrary values, such as a list of endpoints, a URL or a socket
/// path. Kestrel resets such streams and has no setting to allow them. However, it lets the application choose the
/// encoding of a header, and applies that encoding after HPACK decoding and before validation. The position and
/// encoding of the header on the wire therefore do not matter.
/// </remarks>
public sealed class HostHeaderEncoding : Encoding
{
    public static readonly HostHeaderEncoding Instance = new();

    static readonly SearchValues<byte> NameBytes = SearchValues.Create(
        "!$&'()-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~"u8
    );
    static readonly SearchValues<byte> IPv6Bytes = SearchValues.Create(".0123456789:ABCDEFabcdef"u8);

    /// <summary>The substitute host name. It is reserved by RFC 6761, so it never matches --host-whitelist.</summary>
    static ReadOnlySpan<byte> Replacement => "invalid"u8;

    /// <summary>
    /// Implements Kestrel's RequestHeaderEncodingSelector. Returns <c>null</c> for all other headers.
    /// </summary>
    public static Encoding? Select(string header) => header == ":authority" ? Instance : null;

    // GetString calls these two pointer overloads, whose base implementations would copy the data to arrays.
    public override unsafe int GetCharCount(byte* bytes, int count) => HostOf(new(bytes, count)).Length;

    public override unsafe int GetChars(byte* bytes, int byteCount, char* chars, int charCount) =>
        Latin1.GetChars(HostOf(new(bytes, byteCount)), new Span<char>(chars, charCount));

    public override int GetCharCount(byte[] bytes, int index, int count) => HostOf(bytes.AsSpan(index, count)).Length;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        Latin1.GetChars(HostOf(bytes.AsSpan(byteIndex, byteCount)), chars.AsSpan(charIndex));

    public override int GetMaxCharCount(int byteCount) => Math.Max(byteCount, Replacement.Length);

    public override int GetByteCount(char[] chars, int index, int count) => throw new NotSupportedException();

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        throw new NotSupportedException();

    public override int GetMaxByteCount(int charCount) => throw new NotSupportedException();

    static ReadOnlySpan<byte> HostOf(ReadOnlySpan<byte> host) => IsHost(host) ? host : Replacement;

    /// <summary>
    /// Applies Kestrel's validation rule, which allows a name or a bracketed IPv6 address followed by an optional port.
    /// </summary>
    static bool IsHost(ReadOnlySpan<byte> host)
    {
        const int ShortestIPv6 = 3;
        if (host is [(byte)'[', .. var rest])
            return rest.IndexOfAnyExcept(IPv6Bytes) is >= ShortestIPv6 and var close
                && rest[close] == ']'
                && IsPort(rest[(close + 1)..]);
        var end = host.IndexOfAnyExcept(NameBytes);
        return end < 0 || (end > 0 && IsPort(host[end..]));
    }

    static bool IsPort(ReadOnlySpan<byte> suffix) =>
        suffix.IsEmpty || (suffix is [(byte)':', _, ..] && !suffix[1..].ContainsAnyExceptInRange((byte)'0', (byte)'9'));
}
