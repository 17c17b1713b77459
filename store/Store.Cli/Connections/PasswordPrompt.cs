using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Store.Protocol;

namespace Store.Cli.Connections;

/// <summary>Prompts for a password on the terminal, as etcdctl does. Suggested commands contain none.</summary>
static partial class PasswordPrompt
{
    /// <summary>A command reads its settings once for each endpoint, but prompts only once.</summary>
    static readonly ConcurrentDictionary<string, string?> Entered = new(StringComparer.Ordinal);

    /// <summary>Returns <c>null</c> if standard input is not a terminal.</summary>
    public static string? Read(string user) => Console.IsInputRedirected ? null : Entered.GetOrAdd(user, Prompt);

    static string? Prompt(string user) =>
        Marshal.PtrToStringUTF8(ReadWithoutEcho($"Password for {ControlCharacters.Escape(user)}: "));

    /// <summary>Console.ReadKey would leave the echo off for the confirmation prompt that follows.</summary>
    [LibraryImport("libc", EntryPoint = "getpass", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint ReadWithoutEcho(string prompt);
}
