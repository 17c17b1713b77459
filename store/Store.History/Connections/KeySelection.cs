using Google.Protobuf;

namespace Store.History.Connections;

/// <summary>The key or range that a command's argument names.</summary>
/// <param name="Name">As typed. An empty name selects all keys, and a trailing slash all keys below it.</param>
/// <param name="HasPrefixFlag">Whether --prefix was given.</param>
public sealed record KeySelection(string Name, bool HasPrefixFlag)
{
    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    public bool IsSingleKey => Name.Length > 0 && !HasPrefixFlag && !Name.EndsWith('/');

    public ByteString Key => Name.Length == 0 ? Unbounded : ParseKey(Name);

    public ByteString RangeEnd => IsSingleKey ? ByteString.Empty : PrefixEnd(ParseKey(Name));

    /// <summary>Parses a key as the commands print it: 0x00FF is two bytes. Lowercase hex is text, because many keys
    /// are such numbers.</summary>
    public static ByteString ParseKey(string name) =>
        name is ['0', 'x', _, ..] && name.Length % 2 == 0 && name[2..].All(char.IsAsciiHexDigitUpper)
            ? ByteString.CopyFrom(Convert.FromHexString(name[2..]))
            : ByteString.CopyFromUtf8(name);

    /// <summary>Returns the range end that covers all keys with this prefix.</summary>
    public static ByteString PrefixEnd(ByteString prefix)
    {
        var end = prefix.Span.TrimEnd((byte)0xff).ToArray();
        if (end.Length == 0)
            return Unbounded;
        end[^1]++;
        return UnsafeByteOperations.UnsafeWrap(end);
    }
}
