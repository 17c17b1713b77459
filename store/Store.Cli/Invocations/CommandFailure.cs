using System.CommandLine;
using System.CommandLine.Parsing;
using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Cli.Invocations;

/// <summary>Reports why a command failed, in one line that starts with the command's name.</summary>
public static class CommandFailure
{
    /// <summary>Prints an error message and returns the exit code.</summary>
    public static int Report(ParseResult parsed, string message)
    {
        var prefix = PathOf(parsed.CommandResult).Split(' ') switch
        {
            // These commands also run as containers in the member's pod, so they use the member's error prefix.
            [_, "snapshot" or "agent", ..] => "store",
            ["store", var command, ..] => $"store {command}",
            var path => path[0],
        };
        ProcessExit.Print(ControlCharacters.Escape(message, kept: "\n\t"), prefix);
        return 1;
    }

    /// <summary>Returns the words that name a command, such as "store tenant list".</summary>
    public static string PathOf(CommandResult result) =>
        result.Parent is CommandResult parent ? $"{PathOf(parent)} {result.Command.Name}" : result.Command.Name;
}
