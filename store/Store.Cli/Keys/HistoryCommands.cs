using System.CommandLine;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Client;
using Store.Client.Times;
using Store.Protocol;

namespace Store.Cli.Keys;

/// <summary>Defines the commands that call the history service, along with their shared options and setup.</summary>
public static class HistoryCommands
{
    public const string SyntaxHelp = """
        WHEN is a revision (48212), an age (10m, 2h, 3d) or a time (20:34, 2026-11-27T20:34; append Z for UTC).
        Compacted revisions require the role store:history or root. They are read from the member's retained history,
        or from backups if a backup agent (store agent) is connected to the member.
        A KEY that ends in / selects all keys with that prefix.
        Binary keys are printed and accepted in hex, such as 0x00FF. So are text keys that look like hex.
        Suggested commands also use hex for a key that starts with a dash, and for a single key that ends in /.
        """;

    public static readonly Option<bool> Prefix = new("--prefix") { Description = "Select all keys with this prefix." };

    public static IEnumerable<Command> Create() =>
        [
            ChangesCommand.Create(),
            DiffCommand.Create(),
            ShowCommand.Create(),
            UndoCommand.Create(),
            RevertCommand.Create(),
            EraseHistoryCommand.Create(),
        ];

    /// <summary>
    /// Adds the shared options to a command, and sets an action that connects to a member and calls
    /// <paramref name="run"/>.
    /// </summary>
    /// <param name="when">
    /// The option to suggest if the user passes a point in time as a second argument. It is <c>null</c> for <c>store
    /// revert</c>.
    /// </param>
    public static Command WithAction(this Command command, Func<HistoryInvocation, Task<int>> run, Option? when)
    {
        command.WithOptions([Vocabulary.Reveal, Vocabulary.Output, Vocabulary.Tenant, .. ConnectionOptions.All]);
        // The NameOf method rejects extra arguments with a more specific message than the parser would.
        command.TreatUnmatchedTokensAsErrors = false;
        command.SetAction(parsed =>
        {
            var keys = new KeySelection(NameOf(parsed, command, when), parsed.GetValue(Prefix));
            return ClientCommand.RunAsync(parsed, async connection =>
            {
                var invocation = new HistoryInvocation(parsed, connection, keys);
                await LagWarning.PrintAsync(invocation);
                return await run(invocation);
            });
        });
        return command;
    }

    /// <summary>Returns the command's only argument, or an empty string.</summary>
    static string NameOf(ParseResult parsed, Command command, Option? when)
    {
        var first = parsed.GetValue((Argument<string>)command.Arguments[0]) ?? "";
        // .NET replaces the bytes of an argument that are not UTF-8, so the command would select another key.
        if (first.Contains('\uFFFD'))
            throw new ConfigurationException("the key is not valid UTF-8; specify its bytes in hex, such as 0x00FF");
        if (parsed.UnmatchedTokens is not [var second, ..])
            return first;
        throw new ConfigurationException(
            when is null
                ? $"expected one revision but got '{first}' and '{second}'; revert one at a time, the latest first"
            : PointInTimeSyntax.Matches(second) ? $"did you mean {ShellWords.Flag(when.Name, second)}?"
            : $"expected one key but got '{first}' and '{second}'; specify one key, or a common prefix with --prefix"
        );
    }
}
