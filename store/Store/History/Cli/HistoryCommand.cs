using Grpc.Core;
using Store.Agent;
using Store.Protocol;
using Store.Server;

namespace Store;

/// <summary>`store history | diff | show | restore | revert`: clients of the history service, for the
/// terminal.</summary>
static class HistoryCommand
{
    static readonly string[] Common = [.. MemberFlags.All, "prefix", "o", "write-out", "help"];
    static readonly string[] OfRestore = [.. Common, "dry-run", "yes", "raw"];
    static readonly string[] Booleans =
    [
        .. MemberFlags.Booleans,
        "prefix",
        "deleted",
        "stat",
        "only-deleted",
        "delete-new",
        "children",
        "dry-run",
        "yes",
        "raw",
    ];

    public static async Task<int> RunAsync(string[] arguments, TextReader input, TextWriter output, TextWriter error)
    {
        var name = arguments[0];
        CommandArguments? given = null;
        try
        {
            PointInTimeSyntax.RequireOneWord(arguments);
            given = CommandArguments.Parse("store " + name, arguments[1..], FlagsOf(name), Booleans, (first, second) =>
                ToSecond(name, first, second)
            );
            // These tell of everything where nothing is named.
            if (given.WantsHelp || (!given.HasFile && name is not ("history" or "diff")))
            {
                await (given.WantsHelp ? output : error).WriteLineAsync(HistoryHelp.Of(name));
                return given.WantsHelp ? 0 : 1;
            }
            using var client = await MemberFlags.ConnectAsync(
                given,
                Environment.GetEnvironmentVariable,
                CancellationToken.None
            );
            var asked = new HistoryQuestion(given, client, input, output, error, DateTimeOffset.Now);
            return name switch
            {
                "history" => await HistoryReports.ChangesAsync(asked),
                "diff" => await HistoryReports.DifferenceAsync(asked),
                "show" => await HistoryReports.ShowAsync(asked),
                "restore" => await RestoreCommands.RestoreAsync(asked),
                _ => await RestoreCommands.RevertAsync(asked),
            };
        }
        catch (ConfigurationException exception)
        {
            await error.WriteLineAsync($"store {name}: {exception.Message}");
        }
        catch (Exception exception) when (exception is BackupException or RpcException)
        {
            await error.WriteLineAsync($"store {name}: {await ConnectionErrors.TellAsync(exception, given!)}");
        }
        return 1;
    }

    static string[] FlagsOf(string name) =>
        name switch
        {
            "history" => [.. Common, "since", "from", "deleted", "limit"],
            "diff" => [.. Common, "from", "since", "to", "at", "stat"],
            "show" => [.. Common, "at", "to"],
            "restore" => [.. OfRestore, "to", "at", "only-deleted", "delete-new", "namespace", "children"],
            _ => OfRestore,
        };

    /// <summary>People write a moment behind the key, as they would with git.</summary>
    static string ToSecond(string name, string first, string second)
    {
        var flag = name switch
        {
            "history" => "--since",
            "diff" => "--from",
            "show" => "--at",
            _ => "--to",
        };
        return name == "revert" ? $"name one revision: store revert {first}, and then store revert {second}"
            : PointInTimeSyntax.Is(second) ? $"did you mean {flag} {second}?"
            : $"there are two names, '{first}' and '{second}'; name one, or what both begin with and --prefix";
    }
}
