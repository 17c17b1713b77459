using Google.Protobuf;

namespace Store.Client;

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

    /// <summary>The key or the prefix.</summary>
    public ByteString Bytes => ParseKey(Name);

    public ByteString Key => Name.Length == 0 ? Unbounded : Bytes;

    public ByteString RangeEnd => IsSingleKey ? ByteString.Empty : PrefixEnd(Bytes);

    /// <summary>Selects one key, with a name that can be pasted into a shell. It may end with a slash.</summary>
    public static KeySelection Of(ByteString key) =>
        new(key.Span.EndsWith("/"u8) ? Hex(key) : NameOf(key), HasPrefixFlag: false);

    /// <summary>Selects all keys with a prefix, with a name that can be pasted into a shell.</summary>
    public static KeySelection OfPrefix(ByteString prefix)
    {
        var name = NameOf(prefix);
        return new(name, HasPrefixFlag: !name.EndsWith('/'));
    }

    public static string Hex(ByteString key) => "0x" + Convert.ToHexString(key.Span);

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

    /// <summary>
    /// A key that starts with a dash would be a flag. Hex avoids that without "--", after which the user could not add
    /// --yes.
    /// </summary>
    static string NameOf(ByteString key) =>
        key.ToStringUtf8() is var text and not ['-', ..] && ShellWords.IsVisible(text) && ParseKey(text) == key
            ? text
            : Hex(key);
}
