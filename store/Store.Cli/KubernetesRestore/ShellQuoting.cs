using System.Buffers;
using Google.Protobuf;

namespace Store.Cli.KubernetesRestore;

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

    /// <summary>Quotes a key. Bytes that are not printable ASCII require the $'...' syntax of bash and zsh.</summary>
    public static string Quote(ByteString key) =>
        key.Span.ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? $"$'{string.Concat(key.Select(each => Plain.Contains((char)each) ? $"{(char)each}" : $@"\x{each:x2}"))}'"
            : Quote(key.ToStringUtf8());
}
