using System.Globalization;

namespace Store.Agent;

/// <summary>
/// Escapes text that a storage server or anyone with write access to the backup location can choose. Users read it in a
/// terminal or a status, so it must not contain control characters or read like advice.
/// </summary>
static class UntrustedText
{
    const int NameLengthMax = 300;
    const string NameMarks = "-_./+=*~@";

    /// <summary>In one line, with what cannot be seen as its number.</summary>
    public static string Line(string text) => text.Any(IsHidden) ? Escape(text, IsHidden) : text;

    /// <summary>Without spaces, and not longer than names are: so nobody takes it for a sentence.</summary>
    public static string Name(string name) =>
        Escape(name.Length <= NameLengthMax ? name : name[..NameLengthMax] + "...", letter =>
            !char.IsLetterOrDigit(letter) && !NameMarks.Contains(letter, StringComparison.Ordinal)
        );

    static string Escape(string text, Func<char, bool> isEscaped) =>
        string.Concat(text.Select(letter => isEscaped(letter) ? $"\\u{(int)letter:x4}" : letter.ToString()));

    static bool IsHidden(char letter) =>
        char.IsControl(letter)
        || char.GetUnicodeCategory(letter)
            is UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
