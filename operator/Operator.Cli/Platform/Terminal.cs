using System.Text.RegularExpressions;

namespace Operator.Cli.Platform;

/// <summary>All output goes through here. Messages in a status or a log can contain escape sequences that would
/// rewrite the screen or set the clipboard, and line breaks that would forge output.</summary>
static partial class Terminal
{
    /// <summary>A result, on standard output.</summary>
    public static void Print(string line) => Console.WriteLine(Escape(line).ReplaceLineEndings(" "));

    /// <summary>Progress, a warning or an error, on standard error.</summary>
    public static void Note(string line) => Console.Error.WriteLine(Escape(line).ReplaceLineEndings(" "));

    public static void PrintTable(string[] header, IEnumerable<string?[]>? rows)
    {
        List<string[]> table = [header, .. (rows ?? []).Select(row => row.Select(cell => cell ?? "-").ToArray())];
        if (table.Count == 1)
            return;
        var widths = header.Select((_, column) => table.Max(row => row[column].Length) + 3).ToList();
        Print("");
        foreach (var row in table)
            Print(string.Concat(row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    /// <summary>In the format that restore --time accepts.</summary>
    public static string? Time(DateTime? time) => time is { } known ? $"{known.ToUniversalTime():s}Z" : null;

    /// <summary>Makes control and formatting characters visible, except for line feeds and tabs.</summary>
    public static string Escape(string text) => Invisible.Replace(text, found => $"\\u{(int)found.Value[0]:x4}");

    [GeneratedRegex(@"[\p{Cc}\p{Cf}-[\n\t]]", RegexOptions.NonBacktracking)]
    static partial Regex Invisible { get; }
}
