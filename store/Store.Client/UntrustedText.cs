using System.Globalization;

namespace Store.Client;

/// <summary>
/// Escapes text that is controlled by a server or by anyone with write access to a backup location. Users
/// read this text in a terminal or in a status field, so it must not contain control characters or look like
/// instructions.
/// </summary>
public static class UntrustedText
{
    const int MaxNameLength = 300;
    const string AllowedPunctuation = "-_./+=*~@";

    /// <summary>Returns the text as a single line, with invisible characters replaced by Unicode escapes.</summary>
    public static string Line(string text) => text.Any(IsHidden) ? Escape(text, IsHidden) : text;

    /// <summary>
    /// Truncates a name and escapes spaces and most punctuation, so that it cannot be mistaken for a sentence.
    /// </summary>
    public static string Name(string name) =>
        Escape(name.Length <= MaxNameLength ? name : name[..MaxNameLength] + "...", character =>
            !char.IsLetterOrDigit(character) && !AllowedPunctuation.Contains(character, StringComparison.Ordinal)
        );

    static string Escape(string text, Func<char, bool> isEscaped) =>
        string.Concat(
            text.Select(character => isEscaped(character) ? $"\\u{(int)character:x4}" : character.ToString())
        );

    static bool IsHidden(char character) =>
        char.IsControl(character)
        || char.GetUnicodeCategory(character)
            is UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
