using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Store.Backup;
using Store.Cli.Invocations;
using Store.Client;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.State.Engine;
using Store.Storage;

namespace Store.Commands;

/// <summary>
/// Parses and runs a command. Invalid input and expected failures print a one-line error and exit with code 1.
/// </summary>
static class CommandInvoker
{
    /// <summary>Disables response files, because an argument that starts with @ may be a key.</summary>
    static readonly ParserConfiguration Syntax = new() { ResponseFileTokenReplacer = null };

    /// <summary>
    /// Disables the default signal and exception handling. Commands handle signals themselves, and
    /// <see cref="UnhandledErrors"/> reports bugs.
    /// </summary>
    static readonly InvocationConfiguration Invocation = new()
    {
        EnableDefaultExceptionHandler = false,
        ProcessTerminationTimeout = null,
    };

    public static ParseResult Parse(Command root, string[] arguments)
    {
        root.Add(new HelpOption("--help", "-h") { Description = "Show help." });
        var options = OptionsIn(root).ToList();
        // If an option is repeated, the last value wins, as in etcd, etcdctl and etcdutl.
        foreach (var option in options.Where(option => option.Arity.MaximumNumberOfValues == 1))
            option.AllowMultipleArgumentsPerToken = true;
        var switches = options.Where(option => option.ValueType == typeof(bool)).Select(option => option.Name).ToList();
        var flags = arguments.TakeWhile(argument => argument != "--").ToList();
        return root.Parse(
            [.. flags.SelectMany(flag => Normalize(flag, switches)), .. arguments[flags.Count..]],
            Syntax
        );
    }

    public static async Task<int> RunAsync(ParseResult parsed)
    {
        if (parsed.Action is ParseErrorAction && parsed.UnmatchedTokens is [] && IsGroup(parsed))
        {
            new HelpAction().Invoke(parsed);
            return 1;
        }
        // Some commands validate extra arguments themselves. Without this setting, their help would state that extra
        // arguments are accepted.
        if (parsed.Action is HelpAction)
            parsed.CommandResult.Command.TreatUnmatchedTokensAsErrors = true;
        else if ((UserInput.FindSplitTime(parsed) ?? SyntaxError(parsed)) is { } error)
            return CommandFailure.Report(parsed, error);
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
                        or ClientException
            )
        {
            return CommandFailure.Report(parsed, e.Message);
        }
    }

    /// <summary>Returns whether the arguments name only a group of commands, such as `store debug`.</summary>
    public static bool IsGroup(ParseResult parsed) => parsed.CommandResult.Command.Subcommands.Count > 0;

    static IEnumerable<Option> OptionsIn(Command command) =>
        command.Options.Concat(command.Subcommands.SelectMany(OptionsIn));

    /// <summary>Rewrites arguments in Go flag syntax that System.CommandLine would otherwise misinterpret.</summary>
    static string[] Normalize(string argument, List<string> switches) =>
        argument.Split('=', 2) switch
        {
            [var name, var text] when switches.Contains(name) && FlagSyntax.Boolean(text) is { } value =>
            [
                $"{name}={value}",
            ],
            // Pass the empty value explicitly, or the option would consume the next argument as its value.
            [['-', '-', ..] name, ""] => [name, ""],
            _ => [argument],
        };

    static string? SyntaxError(ParseResult parsed)
    {
        var see = $"see '{CommandFailure.PathOf(parsed.CommandResult)} --help'";
        // System.CommandLine treats an unknown option as a positional argument if the command accepts one.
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
                $"{bare.Option.Name} requires a value",
            [var first, ..] => first.Message.ReplaceLineEndings(" "),
        };
    }
}
