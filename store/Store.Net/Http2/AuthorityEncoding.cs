using System.Buffers;
using System.Text;

namespace Store.Net.Http2;

/// <summary>
/// Decodes the :authority of HTTP/2 requests, and replaces one that is not a host by <see cref="Replacement"/>.
/// </summary>
/// <remarks>
/// grpc-go ignores the authority, so etcd's clients send anything: a list of endpoints, a URL, the path of a socket.
/// Kestrel resets such a stream and has no setting for that. It does let the application choose a header's encoding,
/// which it applies after HPACK and before validation. So the position and encoding on the wire do not matter.
/// </remarks>
public sealed class AuthorityEncoding : Encoding
{
    public static readonly AuthorityEncoding Instance = new();

    static readonly SearchValues<byte> NameBytes = SearchValues.Create(
        "!$&'()-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~"u8
    );
    static readonly SearchValues<byte> IPv6Bytes = SearchValues.Create(".0123456789:ABCDEFabcdef"u8);

    /// <summary>A reserved name (RFC 6761), so that it never passes --host-whitelist.</summary>
    static ReadOnlySpan<byte> Replacement => "invalid"u8;

    /// <summary>For Kestrel's RequestHeaderEncodingSelector. Null for other headers.</summary>
    public static Encoding? Of(string header) => header == ":authority" ? Instance : null;

    // GetString calls the two pointer overloads, whose base implementations would copy to arrays.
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

    static ReadOnlySpan<byte> HostOf(ReadOnlySpan<byte> authority) => IsHost(authority) ? authority : Replacement;

    /// <summary>Kestrel's rule: a name or a bracketed IPv6 address, and an optional port.</summary>
    static bool IsHost(ReadOnlySpan<byte> authority)
    {
        const int ShortestIPv6 = 3;
        if (authority is [(byte)'[', .. var rest])
            return rest.IndexOfAnyExcept(IPv6Bytes) is >= ShortestIPv6 and var close
                && rest[close] == ']'
                && IsPort(rest[(close + 1)..]);
        var end = authority.IndexOfAnyExcept(NameBytes);
        return end < 0 || (end > 0 && IsPort(authority[end..]));
    }

    static bool IsPort(ReadOnlySpan<byte> suffix) =>
        suffix.IsEmpty || (suffix is [(byte)':', _, ..] && !suffix[1..].ContainsAnyExceptInRange((byte)'0', (byte)'9'));
}
