using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>A flag as the help lists it.</summary>
/// <param name="Names">The flag's name and its aliases.</param>
/// <param name="Value">The name of the flag's value, or an empty string if it takes none.</param>
sealed record HelpFlag(IReadOnlyList<string> Names, string Value)
{
    public string Name => Names.First(name => name.StartsWith("--", StringComparison.Ordinal));
}

/// <summary>The help of one command of <c>store</c> or of the kubectl plugin.</summary>
/// <param name="Command">The command as the user types it, such as "store tenant list".</param>
sealed partial record HelpPage(string Command, IReadOnlyList<HelpFlag> Flags)
{
    static readonly Lazy<IReadOnlyList<HelpPage>> Pages = new(() => [.. StorePages([]), .. PluginPages()]);

    /// <summary>The help of every command. The commands are discovered through shell completion.</summary>
    public static IReadOnlyList<HelpPage> All => Pages.Value;

    public bool Has(string flag) => Flags.Any(each => each.Names.Contains(flag, StringComparer.Ordinal));

    static IEnumerable<HelpPage> StorePages(string[] path)
    {
        var help = Shell.Run(Binaries.Store, [.. path, "--help"]).Succeeded().Output;
        if (path is not [] && !help.Contains("\nCommands:\n", StringComparison.Ordinal))
            return [Parse(string.Join(' ', ["store", .. path]), help)];
        var names = Shell.Run(Binaries.Store, "__complete", "--", string.Join(' ', ["store", .. path, ""]));
        return CommandNames(names).SelectMany(name => StorePages([.. path, name]));
    }

    static IEnumerable<HelpPage> PluginPages()
    {
        var plugin = Repository.Built("operator/Operator.Cli", "kubectl-storecluster");
        return CommandNames(Shell.Run(plugin, "__complete", ""))
            .Select(name =>
                Parse($"kubectl storecluster {name}", Shell.Run(plugin, name, "--help").Succeeded().Output)
            );
    }

    static IEnumerable<string> CommandNames(ShellResult completion) =>
        completion.Succeeded().Output.Split('\n').Where(line => line is [>= 'a' and <= 'z', ..]);

    static HelpPage Parse(string command, string help)
    {
        var flags = FlagLine()
            .Matches(help[help.IndexOf("\nOptions:\n", StringComparison.Ordinal)..])
            .Select(line => new HelpFlag(line.Groups["names"].Value.Split(", "), line.Groups["value"].Value));
        return new HelpPage(command, [.. flags.Where(flag => flag.Name != "--help")]);
    }

    [GeneratedRegex(@"^  (?<names>-[^\s,]+(?:, [^\s,]+)*)(?: <(?<value>\S+)>)?", RegexOptions.Multiline)]
    private static partial Regex FlagLine();
}
