using System.Globalization;
using System.Text;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>Changes as lines: a sign, the key, its revision and time, and what the value was and is.</summary>
static class ChangeFormat
{
    const int ValueCharactersMax = 60,
        KeyColumnMax = 60;

    /// <summary>Of what two long values have in common, so much stands before the first difference.</summary>
    const int CommonCharacters = 15;

    /// <summary>There may be a million: one buffer serves all, and neighbours mostly share their time.</summary>
    public static void Write(HistoryQuestion asked, IReadOnlyCollection<Change> changes)
    {
        var column = ColumnOf(changes);
        var line = new StringBuilder(capacity: 1024);
        var (time, timeMs) = ("", -1L);
        foreach (var change in changes)
        {
            if (change.TimeMs != timeMs)
                (time, timeMs) = (PointInTimeSyntax.Time(change.TimeMs, asked.Now), change.TimeMs);
            asked.Out.WriteLine(Line(line.Clear(), change, column, time));
        }
    }

    /// <summary>Wide enough for most keys.</summary>
    public static int ColumnOf(IEnumerable<Change> changes) =>
        Math.Min(KeyColumnMax, changes.Select(change => KeyLength(change.Key)).DefaultIfEmpty().Max());

    public static string Of(Change change, int column, DateTimeOffset now) =>
        Line(new(), change, column, PointInTimeSyntax.Time(change.TimeMs, now)).ToString();

    /// <summary>Of a plan: what is there now, and since when, before what will be there.</summary>
    public static string OfPlan(Change change, int column, DateTimeOffset now, string mark)
    {
        var done = change.Kind == ChangeKind.Created ? "deleted" : "written";
        var when = change.Position is { } position
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{PointInTimeSyntax.Time(change.TimeMs, now)} ({position.Revision})"
            )
            : "?";
        var line = AddKey(new(), change, column).Append(done).Append(' ').Append(when).Append(mark).Append("   ");
        return Trimmed(AddValues(line, change)).ToString();
    }

    static StringBuilder Line(StringBuilder line, Change change, int column, string time)
    {
        AddKey(line, change, column);
        if (change.Position is { } position)
            line.Append(CultureInfo.InvariantCulture, $"{position.Revision}");
        else
            line.Append('?');
        return Trimmed(AddValues(line.Append("  ").Append(time).Append("   "), change));
    }

    static StringBuilder AddKey(StringBuilder line, Change change, int column)
    {
        var key = Key(change.Key);
        line.Append(SignOf(change.Kind)).Append(' ').Append(key);
        return line.Append(' ', Math.Max(0, column - key.Length) + 2);
    }

    static StringBuilder Trimmed(StringBuilder line)
    {
        while (char.IsWhiteSpace(line[^1]))
            line.Length--;
        return line;
    }

    static char SignOf(ChangeKind kind) =>
        kind switch
        {
            ChangeKind.Created => '+',
            ChangeKind.Deleted => '-',
            _ => '~',
        };

    static StringBuilder AddValues(StringBuilder line, Change change)
    {
        var (before, after) = (change.Before?.Value, change.After?.Value);
        if (change.Kind == ChangeKind.Created)
            return AddValue(line, after, Text(after), from: 0);
        var old = Text(before);
        if (change.Kind == ChangeKind.Deleted)
            return AddValue(line, before, old, from: 0);
        var now = Text(after);
        var common = old is null || now is null ? 0 : old.AsSpan().CommonPrefixLength(now);
        var from = Math.Max(old?.Length ?? 0, now?.Length ?? 0) <= ValueCharactersMax ? 0 : common - CommonCharacters;
        return AddValue(AddValue(line, before, old, from).Append(" -> "), after, now, from);
    }

    /// <summary>The beginning of a text, or what there is from a character on; anything else is counted.</summary>
    static StringBuilder AddValue(StringBuilder line, ByteString? value, string? text, int from)
    {
        const string left = "...";
        if (value is null)
            return line.Append('?');
        if (text is null)
            return line.Append(CultureInfo.InvariantCulture, $"({value.Length} bytes)");
        var shown = text.AsSpan(Math.Max(0, from));
        var room = ValueCharactersMax;
        if (from > 0)
        {
            line.Append(left);
            room -= left.Length;
        }
        return shown.Length <= room ? line.Append(shown) : line.Append(shown[..(room - left.Length)]).Append(left);
    }

    /// <summary>As the commands take it. Text that they would take for another key is written as bytes, too.</summary>
    public static string Key(ByteString key) =>
        Text(key) is { } text && HistoryQuestion.KeyOf(text) == key ? text : "0x" + Convert.ToHexString(key.Span);

    static int KeyLength(ByteString key) =>
        IsPlain(key.Span) && !key.Span.StartsWith("0x"u8) ? key.Length : Key(key).Length;

    /// <summary>Most keys and values are.</summary>
    static bool IsPlain(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~');

    /// <summary>On one line; null for what is no text.</summary>
    static string? Text(ByteString? bytes)
    {
        if (bytes is not null && IsPlain(bytes.Span))
            return Encoding.ASCII.GetString(bytes.Span);
        if (bytes is null || !System.Text.Unicode.Utf8.IsValid(bytes.Span))
            return null;
        var text = Encoding.UTF8.GetString(bytes.Span).ReplaceLineEndings("\\n").Replace("\t", "\\t");
        return text.Any(ControlCharacters.Contains) ? null : text;
    }
}
