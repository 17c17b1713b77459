using System.Buffers;

namespace Store.Protocol;

/// <summary>
/// Detects and escapes characters that terminals, editors and YAML parsers interpret instead of displaying. Without
/// escaping, a stored value could inject lines into the output or disguise text.
/// </summary>
public static class ControlCharacters
{
    /// <summary>
    /// The additional characters that must be escaped: line separators, bidirectional overrides, and characters that
    /// YAML forbids.
    /// </summary>
    static readonly SearchValues<char> Others = SearchValues.Create(
        "\u2028\u2029\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069\ufeff\ufffe\uffff"
    );

    public static bool Contains(char character) => char.IsControl(character) || Others.Contains(character);

    /// <summary>
    /// Replaces each control character, except those in <paramref name="kept"/>, with its \u escape sequence.
    /// </summary>
    public static string Escape(string text, string kept = "") =>
        text.Any(Contains)
            ? string.Concat(text.Select(c => Contains(c) && !kept.Contains(c) ? $"\\u{(int)c:x4}" : c.ToString()))
            : text;
}
