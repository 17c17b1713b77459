using System.Buffers;

namespace Store.Protocol;

/// <summary>
/// Characters that terminals, editors and YAML parsers interpret instead of displaying. Unescaped, they let the author
/// of a stored value inject lines into our output or disguise text.
/// </summary>
public static class ControlCharacters
{
    /// <summary>Line separators, bidirectional overrides, and characters that YAML forbids.</summary>
    static readonly SearchValues<char> Others = SearchValues.Create(
        "\u2028\u2029\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069\ufeff\ufffe\uffff"
    );

    public static bool Contains(char character) => char.IsControl(character) || Others.Contains(character);

    /// <summary>Replaces each of them, except those in <paramref name="kept"/>, with its \u escape.</summary>
    public static string Escape(string text, string kept = "") =>
        text.Any(Contains)
            ? string.Concat(text.Select(c => Contains(c) && !kept.Contains(c) ? $"\\u{(int)c:x4}" : c.ToString()))
            : text;
}
