using System.Buffers;

namespace Store.History.KubernetesRestore;

/// <summary>Quotes a word of a command that the user will copy. Role names can contain spaces, ; and $(...).</summary>
static class ShellQuoting
{
    static readonly SearchValues<char> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:@%+=,-"
    );

    public static string Quote(string text) =>
        text.Length > 0 && !text.AsSpan().ContainsAnyExcept(Plain)
            ? text
            : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
