using System.CommandLine;
using Store.Cli.Options;

namespace Store.Config;

/// <summary>Exposes member flags as options of a subcommand. The member's own parser validates their values.</summary>
public sealed class MemberFlagOptions(IReadOnlyList<Option> options)
{
    public IReadOnlyList<Option> All => options;

    /// <summary>Creates options for the named flags only.</summary>
    public static MemberFlagOptions Only(params string[] names) =>
        new([.. names.Select(name => Create(FlagTable.ByName[name], hidden: false))]);

    /// <summary>Creates options for all flags, but shows only the named ones in the help.</summary>
    public static MemberFlagOptions WithVisible(params string[] names) =>
        new([.. FlagTable.Settings.Select(flag => Create(flag, hidden: !names.Contains(flag.Name)))]);

    /// <summary>
    /// Returns the server options that result from the specified flags, ignoring environment variables. The memory
    /// budget may exceed that of this command, which can run in a smaller container than the member.
    /// </summary>
    public ServerOptions Read(ParseResult parsed)
    {
        var flags = (
            from option in options
            let result = parsed.GetResult(option)
            where result is { Implicit: false }
            select result.Tokens is [.., var last] ? $"{option.Name}={last.Value}" : option.Name
        ).ToLookup(flag => flag.StartsWith($"--{MemoryFlags.Budget}=", StringComparison.Ordinal));
        var member = CommandLine.Read(flags[false]);
        var budget = MemoryFlags.Specified(FlagValues.Parse([.. flags[true]], _ => null));
        return member with { Memory = budget ?? member.Memory };
    }

    public bool IsSpecified(ParseResult parsed, string flag) =>
        parsed.IsSpecified(options.Single(option => option.Name == $"--{flag}"));

    static Option Create(Flag flag, bool hidden)
    {
        var name = "--" + flag.Name;
        var defaultValue = flag.Default.Length > 0 ? flag.Default : null;
        Option option =
            flag.Kind == FlagKind.Boolean
                ? CommandOptions.Switch(name, flag.Help)
                : CommandOptions.Value(name, "VALUE", flag.Help, defaultValue);
        option.Hidden = hidden;
        return flag.Name == "data-dir" ? option.NonEmpty() : option;
    }
}
