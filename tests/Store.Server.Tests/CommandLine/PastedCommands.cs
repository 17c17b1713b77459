using System.CommandLine;
using System.Text;
using Google.Protobuf;
using Store.Cli.Keys;
using Store.Cli.Tenants;
using Store.Commands;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Generates awkward keys, and reads commands as a shell and then the store's parser do.</summary>
static class PastedCommands
{
    static readonly byte[][] Fragments =
    [
        .. new[] { "a", "b", "/", "/", "/", "-", "--", "-h", "--yes", "--tenant=", "=", " ", "'", "\"", "\\", "$HOME" }
            .Concat(["$(echo)", "`", "!", "*", "~", "#", ";", "\n", "\t", "\0", "\e[2J", "0x", "0x41", "@", "true"])
            .Concat(["é", "\u00a0", "\u200b", "\u202e", "\ufffd", "restore", "UTC", "10m"])
            .Select(Encoding.UTF8.GetBytes),
        [0xff],
        [0xc3],
    ];

    /// <summary>The commands are created once, because each shared option keeps a list of all its commands.</summary>
    static readonly Command[] Subcommands = [.. HistoryCommands.Create(), TenantCommands.Create()];

    public static ByteString RandomKey(Random random) =>
        ByteString.CopyFrom([.. random.GetItems(Fragments, random.Next(1, 4)).SelectMany(bytes => bytes)]);

    /// <summary>Returns text that an argument can contain.</summary>
    public static string RandomText(Random random) => RandomKey(random).ToStringUtf8().Replace('\0', '0');

    /// <summary>Returns the arguments with which the shell would start the program of each command.</summary>
    public static async Task<string[][]> SplitAsync(string shell, IEnumerable<string> commands)
    {
        const string Programs = """
            store() { printf '%s\0' "$@" END; }
            kubectl() { store "$@"; }

            """;
        var (code, output, error) = await Commands.RunAsync(
            shell,
            [],
            Programs + string.Join('\n', commands) + "\n",
            TestContext.Current.CancellationToken
        );
        Assert.Equal((0, ""), (code, error));
        return [.. output.Split("\0END\0")[..^1].Select(words => words.Split('\0'))];
    }

    public static ParseResult Parse(string[] arguments)
    {
        var root = new Command("store");
        lock (Subcommands)
            Array.ForEach(Subcommands, root.Add);
        return CommandInvoker.Parse(root, arguments);
    }
}
