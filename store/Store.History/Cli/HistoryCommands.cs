using System.CommandLine;
using Grpc.Core;
using Store.Agent;
using Store.History.Connections;
using Store.Protocol;

namespace Store.History.Cli;

/// <summary>Defines the commands that call the history service, along with their shared options and setup.</summary>
public static class HistoryCommands
{
    public const string SyntaxHelp = """
        WHEN is a revision (48212), an age (10m, 2h, 3d) or a time (20:34, 2026-11-27T20:34; append Z for UTC).
        Compacted revisions require the role store:history or root. They are read from the member's retained history,
        or from backups if a backup agent (store agent) is connected to the member.
        A KEY that ends in / selects all keys with that prefix.
        Binary keys are printed and accepted in hex, such as 0x00FF. So are text keys that look like hex.
        """;

    public static readonly Option<bool> Prefix = new("--prefix") { Description = "Select all keys with this prefix." };

    public static readonly Option<bool> Reveal = new("--reveal")
    {
        Description = "Print the data of Kubernetes Secrets instead of masking it.",
    };

    public static readonly Option<string> Format = new("--write-out", "-o", "-w")
    {
        HelpName = "FORMAT",
        Description = "Output format. The json format prints each response in the JSON encoding of the gRPC gateway.",
    };

    public static readonly Option<string> Tenant = new("--tenant")
    {
        HelpName = "NAME",
        Description = "Select the keys of this tenant, under the names that it uses. Requires root.",
    };

    public static IEnumerable<Command> Create() =>
        [
            ChangesCommand.Create(),
            DiffCommand.Create(),
            ShowCommand.Create(),
            RestoreKeysCommand.Create(),
            RevertCommand.Create(),
            ConsoleCommand.Create(),
        ];

    public static Option<string> CreatePointInTimeOption(string name, string alias, string description) =>
        new(name, alias) { HelpName = "WHEN", Description = description };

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
        foreach (var option in ConnectionOptions.All.Prepend(Tenant).Prepend(Format).Prepend(Reveal))
            command.Add(option);
        // The NameOf method rejects extra arguments with a more specific message than the parser would.
        command.TreatUnmatchedTokensAsErrors = false;
        command.SetAction(async parsed =>
        {
            var keys = new KeySelection(NameOf(parsed, command, when), parsed.GetValue(Prefix));
            try
            {
                using var connection = await HistoryConnection.OpenAsync(parsed);
                connection.Tenant = parsed.GetValue(Tenant);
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
            when is null
                ? $"specify only one revision at a time: run 'store revert {first}', and then 'store revert {second}'"
            : PointInTimeSyntax.IsValid(second) ? $"did you mean {when.Name} {second}?"
            : $"expected one key but got '{first}' and '{second}'; specify one key, or a common prefix with --prefix"
        );
    }
}
