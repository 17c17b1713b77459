using System.Text.Json;
using System.Text.RegularExpressions;
using Operator.Api;

namespace Operator.Cli.Platform;

/// <summary>
/// Sanitizes and writes all output of the plugin. Status and log messages can contain escape sequences that rewrite the
/// screen or set the clipboard. They can also contain line breaks that make injected text look like plugin output.
/// </summary>
static partial class Terminal
{
    static readonly JsonSerializerOptions Indented = new(GuardedJson.Options) { WriteIndented = true };

    /// <summary>Writes a result to standard output.</summary>
    public static void Print(string line) => Console.WriteLine(Escape(line).ReplaceLineEndings(" "));

    /// <summary>Writes a progress message, a warning, or an error to standard error.</summary>
    public static void Note(string line) => Console.Error.WriteLine(Escape(line).ReplaceLineEndings(" "));

    public static void PrintJson<T>(T value) => Console.WriteLine(Escape(JsonSerializer.Serialize(value, Indented)));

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

    /// <summary>Formats a time in the format that <c>--at</c> accepts.</summary>
    public static string? FormatTime(DateTime? time) => time is { } known ? $"{known.ToUniversalTime():s}Z" : null;

    /// <summary>Escapes control and formatting characters, except for line feeds and tabs.</summary>
    public static string Escape(string text) => Invisible.Replace(text, found => $"\\u{(int)found.Value[0]:x4}");

    [GeneratedRegex(@"[\p{Cc}\p{Cf}-[\n\t]]", RegexOptions.NonBacktracking)]
    static partial Regex Invisible { get; }
}
