using System.Globalization;

namespace Store.Agent;

/// <summary>
/// Whoever can write to a location of backups, or answers in its server's place, chooses text that people read in a
/// terminal and in a status. It must neither move the cursor nor read as advice.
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
