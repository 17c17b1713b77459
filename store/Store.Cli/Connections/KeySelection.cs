using Google.Protobuf;

namespace Store.Cli.Connections;

/// <summary>The key or range that a command's argument selects.</summary>
/// <param name="Name">
/// The argument as typed. An empty name selects all keys, and a name with a trailing slash selects all keys with that
/// prefix.
/// </param>
/// <param name="HasPrefixFlag">Whether --prefix was specified.</param>
public sealed record KeySelection(string Name, bool HasPrefixFlag)
{
    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    public bool IsSingleKey => Name.Length > 0 && !HasPrefixFlag && !Name.EndsWith('/');

    public ByteString Key => Name.Length == 0 ? Unbounded : ParseKey(Name);

    public ByteString RangeEnd => IsSingleKey ? ByteString.Empty : PrefixEnd(ParseKey(Name));

    /// <summary>
    /// Parses a key in the format that the commands print. Uppercase hex such as 0x00FF denotes raw bytes. Lowercase
    /// hex is treated as text, because many text keys have that form.
    /// </summary>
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
