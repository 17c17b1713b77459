using System.CommandLine;
using Grpc.Core;
using Store.Agent;
using Store.History.Connections;
using Store.Protocol;

namespace Store.History.Cli;

/// <summary>The commands that are clients of the history service, and the options and steps that they share.</summary>
public static class HistoryCommands
{
    public const string SyntaxHelp = """
        WHEN is a revision (48212), an age (10m, 2h, 3d) or a time (20:34, 2026-11-27T20:34; append Z for UTC).
        Compacted revisions are read from backups if a backup agent (store agent) is connected to the member.
        A KEY that ends in / selects all keys below it.
        A binary KEY, or text that looks like one, is printed and accepted in hex, such as 0x00FF.
        """;

    public static readonly Option<bool> Prefix = new("--prefix") { Description = "Select all keys with this prefix." };

    public static readonly Option<string> Format = new("--write-out", "-o", "-w")
    {
        HelpName = "FORMAT",
        Description = "json prints each response as the gateway does.",
    };

    public static IEnumerable<Command> Create() =>
        [
            ChangesCommand.Create(),
            DiffCommand.Create(),
            ShowCommand.Create(),
            RestoreKeysCommand.Create(),
            RevertCommand.Create(),
        ];

    public static Option<string> When(string name, string alias, string description) =>
        new(name, alias) { HelpName = "WHEN", Description = description };

    /// <summary>Adds the shared options, and an action that connects to a member and calls <paramref name="run"/>.
    /// </summary>
    /// <param name="when">The option to suggest if a point in time follows the key; null for revert.</param>
    public static Command Runs(this Command command, Func<HistoryInvocation, Task<int>> run, Option? when)
    {
        foreach (var option in ConnectionOptions.All.Prepend(Format))
            command.Add(option);
        // NameOf rejects them with a more specific message.
        command.TreatUnmatchedTokensAsErrors = false;
        command.SetAction(async parsed =>
        {
            var keys = new KeySelection(NameOf(parsed, command, when), parsed.GetValue(Prefix));
            try
            {
                using var connection = await HistoryConnection.OpenAsync(parsed);
                return await run(new(parsed, connection, keys));
            }
            catch (Exception exception) when (exception is BackupException or RpcException)
            {
                throw new ConfigurationException(await ConnectionErrors.DescribeAsync(exception, parsed));
            }
        });
        return command;
    }

    /// <summary>Returns the command's only argument, or an empty string.</summary>
    static string NameOf(ParseResult parsed, Command command, Option? when)
    {
        PointInTimeSyntax.RejectSplitTime([.. parsed.Tokens.Select(token => token.Value)]);
        var first = parsed.GetValue((Argument<string>)command.Arguments[0]) ?? "";
        if (parsed.UnmatchedTokens is not [var second, ..])
            return first;
        throw new ConfigurationException(
            when is null ? $"name one revision: store revert {first}, and then store revert {second}"
            : PointInTimeSyntax.IsValid(second) ? $"did you mean {when.Name} {second}?"
            : $"there are two names, '{first}' and '{second}'; name one, or what both begin with and --prefix"
        );
    }
}
