using System.Globalization;
using System.Text;
using Google.Protobuf;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.Cli.Output;

/// <summary>
/// Formats a change as one line with a sign, the key, the revision and time, and the old and new values.
/// </summary>
static class ChangeFormat
{
    const int MaxValueWidth = 60,
        MaxKeyWidth = 60;

    /// <summary>
    /// The number of characters of context that are shown before the first difference between two long values.
    /// </summary>
    const int ContextLength = 15;

    /// <summary>
    /// Writes one line per change. A diff can have a million lines, so the buffer and the formatted time are reused.
    /// </summary>
    public static void WriteLines(TextWriter output, IReadOnlyCollection<Change> changes)
    {
        var keyWidth = KeyWidth(changes);
        var line = new StringBuilder(capacity: 1024);
        var time = "";
        var timeMs = -1L;
        foreach (var change in changes)
        {
            if (change.TimeMs != timeMs)
            {
                time = TimeFormat.Format(change.TimeMs);
                timeMs = change.TimeMs;
            }
            output.WriteLine(AppendLine(line.Clear(), change, keyWidth, time));
        }
    }

    public static int KeyWidth(IEnumerable<Change> changes) =>
        Math.Min(MaxKeyWidth, changes.Select(change => KeyLength(change.Key)).DefaultIfEmpty().Max());

    public static string Line(Change change, int keyWidth) =>
        AppendLine(new(), change, keyWidth, TimeFormat.Format(change.TimeMs)).ToString();

    /// <summary>Formats a planned write, with the revision and time of the change that it undoes.</summary>
    public static string PlanLine(Change change, int keyWidth, string remark)
    {
        var undone = change.Kind == ChangeKind.Created ? "deleted" : "written";
        var when = change.Position is { } at ? $"{TimeFormat.Format(change.TimeMs)} ({at.Revision})" : "?";
        var line = AppendKey(new(), change, keyWidth).Append(undone).Append(' ').Append(when).Append(remark);
        return AppendValues(line, change).ToString();
    }

    /// <summary>Formats a key so that <see cref="KeySelection.ParseKey"/> parses it back to the same bytes.</summary>
    public static string Key(ByteString key) =>
        Text(key) is { } text && !text.Contains('\uFFFD') && KeySelection.ParseKey(text) == key
            ? text
            : KeySelection.Hex(key);

    /// <summary>Formats an excerpt of a text value, or the size of a binary value.</summary>
    public static string Value(ByteString value) => AppendValue(new(), value, Text(value), start: 0).ToString();

    static StringBuilder AppendLine(StringBuilder line, Change change, int keyWidth, string time)
    {
        AppendKey(line, change, keyWidth);
        if (change.Position is { } position)
            line.Append(CultureInfo.InvariantCulture, $"{position.Revision}");
        else
            line.Append('?');
        return AppendValues(line.Append("  ").Append(time), change);
    }

    static StringBuilder AppendKey(StringBuilder line, Change change, int keyWidth)
    {
        var sign = change.Kind switch
        {
            ChangeKind.Created => "+ ",
            ChangeKind.Deleted => "- ",
            _ => "~ ",
        };
        var key = Key(change.Key);
        return line.Append(sign).Append(key).Append(' ', Math.Max(0, keyWidth - key.Length) + 2);
    }

    static StringBuilder AppendValues(StringBuilder line, Change change)
    {
        if (change.Masked)
            return line.Append("   (masked)");
        var before = change.Before?.Value;
        var after = change.After?.Value;
        var beforeText = Text(before);
        var afterText = Text(after);
        var isLong = beforeText?.Length > MaxValueWidth || afterText?.Length > MaxValueWidth;
        var start = isLong ? Math.Max(0, beforeText.AsSpan().CommonPrefixLength(afterText) - ContextLength) : 0;
        line.Append("   ");
        if (change.Kind != ChangeKind.Created)
            AppendValue(line, before, beforeText, start);
        if (change.Kind == ChangeKind.Changed)
            line.Append(" -> ");
        if (change.Kind != ChangeKind.Deleted)
            AppendValue(line, after, afterText, start);
        while (char.IsWhiteSpace(line[^1]))
            line.Length--;
        return line;
    }

    /// <summary>Appends an excerpt of a text value, or the size of a binary value.</summary>
    static StringBuilder AppendValue(StringBuilder line, ByteString? value, string? text, int start)
    {
        const string ellipsis = "...";
        if (value is null)
            return line.Append('?');
        if (text is null)
            return line.Append(CultureInfo.InvariantCulture, $"({value.Length} bytes)");
        var lead = start > 0 ? ellipsis : "";
        var width = MaxValueWidth - lead.Length;
        return text.Length - start <= width
            ? line.Append(lead).Append(text.AsSpan(start))
            : line.Append(lead).Append(text, start, width - ellipsis.Length).Append(ellipsis);
    }

    static int KeyLength(ByteString key) =>
        IsPrintableAscii(key.Span) && !key.Span.StartsWith("0x"u8) ? key.Length : Key(key).Length;

    static bool IsPrintableAscii(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~');

    /// <summary>Returns the bytes as a single line of text, or null if they are not printable UTF-8.</summary>
    static string? Text(ByteString? bytes)
    {
        if (bytes is not null && IsPrintableAscii(bytes.Span))
            return Encoding.ASCII.GetString(bytes.Span);
        if (bytes is null || !System.Text.Unicode.Utf8.IsValid(bytes.Span))
            return null;
        var text = Encoding.UTF8.GetString(bytes.Span).ReplaceLineEndings("\\n").Replace("\t", "\\t");
        return text.Any(ControlCharacters.Contains) ? null : text;
    }
}
