using System.Buffers;
using System.Text;

namespace Store.Client;

/// <summary>Writes the words of a command that the user will paste into a shell.</summary>
public static class ShellWords
{
    /// <summary>
    /// The variable in which the kubectl plugin passes the command that starts <c>store</c> for the same cluster.
    /// </summary>
    public const string LauncherVariable = "STORECLUSTER_LAUNCHER";

    static readonly SearchValues<char> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:@%+=,-"
    );

    /// <summary>Joins words that are already quoted, and omits those that are missing.</summary>
    public static string Join(params IEnumerable<string?> words) =>
        string.Join(' ', words.Where(word => word is { Length: > 0 }));

    /// <summary>Quotes a flag and its value. A value that starts with a dash is attached with =.</summary>
    public static string Flag(string name, string value) => $"{name}{(value is ['-', ..] ? '=' : ' ')}{Quote(value)}";

    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Quotes one word. Text that is not <see cref="IsVisible"/> requires the $'...' syntax of bash and zsh.
    /// </summary>
    public static string Quote(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.UTF8.GetString(bytes);
        // zsh expands a word that starts with an equals sign.
        if (text is [not '=', ..] && !text.AsSpan().ContainsAnyExcept(Plain))
            return text;
        // Backslashes are escaped outside the quotes, because fish interprets them inside.
        if (IsVisible(text))
            return $"'{string.Concat(text.Select(each => each is '\'' or '\\' ? $@"'\{each}'" : $"{each}"))}'";
        return $"$'{string.Concat(bytes.ToArray().Select(Escape))}'";

        // An octal escape has at most three digits. A hexadecimal one may include the digits that follow it.
        static string Escape(byte each) =>
            Plain.Contains((char)each) ? $"{(char)each}" : @"\" + Convert.ToString(each, toBase: 8).PadLeft(3, '0');
    }

    /// <summary>Returns whether a terminal or a browser shows the text, and copies it unchanged.</summary>
    public static bool IsVisible(string text) =>
        text.All(each => each is >= ' ' and <= '~' || char.IsLetterOrDigit(each));
}
