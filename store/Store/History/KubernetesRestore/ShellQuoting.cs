using System.Buffers;

namespace Store;

/// <summary>A text as a single word of a command that somebody copies: names of Roles may hold blanks, ; and
/// $(...).</summary>
static class ShellQuoting
{
    static readonly SearchValues<char> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:@%+=,-"
    );

    public static string Of(string text) =>
        text.Length > 0 && !text.AsSpan().ContainsAnyExcept(Plain)
            ? text
            : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
