using System.Buffers;

namespace Store.Server;

/// <summary>Characters that terminals, YAML and editors obey, and do not show. With one of them in an object its author
/// could end the line that tells of it, or have the text look like another one.</summary>
static class HiddenCharacters
{
    /// <summary>Beside control characters: ends of lines, changes of the direction, and what YAML refuses.</summary>
    static readonly SearchValues<char> Others = SearchValues.Create(
        "\u2028\u2029\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069\ufeff\ufffe\uffff"
    );

    public static bool IsOne(char character) => char.IsControl(character) || Others.Contains(character);

    /// <summary>On one line, each of them by its number.</summary>
    /// <param name="kept">Stay as they are.</param>
    public static string Shown(string text, string kept = "") =>
        text.Any(IsOne)
            ? string.Concat(text.Select(c => IsOne(c) && !kept.Contains(c) ? $"\\u{(int)c:x4}" : c.ToString()))
            : text;
}
