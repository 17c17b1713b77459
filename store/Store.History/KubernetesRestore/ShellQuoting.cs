using System.Buffers;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Quotes an argument of a shell command that the user will copy. Kubernetes Role names can contain spaces, semicolons
/// and $(...).
/// </summary>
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
