using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Store.Agent;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Startup;
using Store.State;
using Store.Storage;

namespace Store.Commands;

/// <summary>Parses and runs a command. Invalid input and expected failures print one line and exit with 1.</summary>
static class CommandInvoker
{
    /// <summary>An argument that starts with @ is a key, not a file of arguments.</summary>
    static readonly ParserConfiguration Syntax = new() { ResponseFileTokenReplacer = null };

    /// <summary>Commands handle signals themselves, and <see cref="UnhandledErrors"/> handles bugs.</summary>
    static readonly InvocationConfiguration Invocation = new()
    {
        EnableDefaultExceptionHandler = false,
        ProcessTerminationTimeout = null,
    };

    public static ParseResult Parse(Command root, string[] arguments)
    {
        root.Add(new HelpOption("--help", "-h") { Description = "Print this text." });
        var options = OptionsIn(root).ToList();
        // A repeated option takes its last value, as in etcd's programs.
        foreach (var option in options.Where(option => option.Arity.MaximumNumberOfValues == 1))
            option.AllowMultipleArgumentsPerToken = true;
        var switches = options.Where(option => option.ValueType == typeof(bool)).Select(option => option.Name).ToList();
        return root.Parse([.. arguments.SelectMany(argument => Normalize(argument, switches))], Syntax);
    }

    public static async Task<int> RunAsync(ParseResult parsed)
    {
        if (parsed.Action is ParseErrorAction && parsed.UnmatchedTokens is [] && IsGroup(parsed))
        {
            new HelpAction().Invoke(parsed);
            return 1;
        }
        if (parsed.Action is not HelpAction && SyntaxError(parsed) is { } error)
            return Fail(parsed, error);
        try
        {
            return await parsed.InvokeAsync(Invocation);
        }
        catch (Exception e)
            when (e
                    is ConfigurationException
                        or BootException
                        or StorageException
                        or StateFormatException
                        or BackupException
            )
        {
            return Fail(parsed, e.Message);
        }
    }

    /// <summary>Returns whether the arguments name only a group of commands, such as `store debug`.</summary>
    public static bool IsGroup(ParseResult parsed) => parsed.CommandResult.Command.Subcommands.Count > 0;

    /// <returns>The exit code.</returns>
    public static int Fail(ParseResult parsed, string message)
    {
        var prefix = PathOf(parsed.CommandResult).Split(' ') switch
        {
            // These also run as containers beside the member, and report as it does.
            [_, "snapshot" or "agent", ..] => "store",
            ["store", var command, ..] => $"store {command}",
            var path => path[0],
        };
        ProcessExit.Print(message, prefix);
        return 1;
    }

    static IEnumerable<Option> OptionsIn(Command command) =>
        command.Options.Concat(command.Subcommands.SelectMany(OptionsIn));

    /// <summary>Rewrites the forms of Go's flags that System.CommandLine would read differently.</summary>
    static string[] Normalize(string argument, List<string> switches) =>
        argument.Split('=', 2) switch
        {
            [var name, var text] when switches.Contains(name) && FlagSyntax.Boolean(text) is { } value =>
            [
                $"{name}={value}",
            ],
            // Without this, the option would take the next argument as its value.
            [['-', '-', ..] name, ""] => [name, ""],
            _ => [argument],
        };

    static string? SyntaxError(ParseResult parsed)
    {
        var see = $"see {PathOf(parsed.CommandResult)} --help";
        // System.CommandLine takes an unknown option for a positional argument, if the command has one.
        var positional = parsed.Tokens.Any(token => token.Type == TokenType.DoubleDash)
            ? []
            : parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens);
        var words = positional.Select(token => token.Value).Concat(parsed.UnmatchedTokens);
        if (words.FirstOrDefault(word => word.StartsWith('-')) is { } flag)
            return $"unknown flag {flag.Split('=')[0]}; {see}";
        if (parsed.UnmatchedTokens is [var word, ..] && parsed.CommandResult.Command.TreatUnmatchedTokensAsErrors)
            return IsGroup(parsed) ? $"unknown command '{word}'; {see}" : $"unexpected argument '{word}'; {see}";
        return parsed.Errors switch
        {
            [] => null,
            [{ SymbolResult: OptionResult { Implicit: false, Tokens: [] } bare }, ..] =>
                $"{bare.Option.Name} needs a value",
            [var first, ..] => first.Message.ReplaceLineEndings(" "),
        };
    }

    static string PathOf(CommandResult result) =>
        result.Parent is CommandResult parent ? $"{PathOf(parent)} {result.Command.Name}" : result.Command.Name;
}
