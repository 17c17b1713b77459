using System.CommandLine;
using Store.Config;

namespace Store.Commands;

/// <summary>Flags of the member as options of a command. The member's own parser validates their values.</summary>
sealed class MemberFlagOptions(IReadOnlyList<Option> options)
{
    public IReadOnlyList<Option> All => options;

    /// <summary>Accepts only the named flags.</summary>
    public static MemberFlagOptions Only(params string[] names) =>
        new([.. names.Select(name => Create(FlagTable.ByName[name], hidden: false))]);

    /// <summary>Accepts every flag, and shows only the named ones in the help.</summary>
    public static MemberFlagOptions Showing(params string[] names) =>
        new([.. FlagTable.Settings.Select(flag => Create(flag, hidden: !names.Contains(flag.Name)))]);

    /// <summary>Returns the options of a member that is started with the given flags and no environment.</summary>
    public ServerOptions Read(ParseResult parsed) =>
        CommandLine.Read(
            from option in options
            let result = parsed.GetResult(option)
            where result is { Implicit: false }
            select result.Tokens is [.., var last] ? $"{option.Name}={last.Value}" : option.Name
        );

    static Option Create(Flag flag, bool hidden)
    {
        var (name, orElse) = ("--" + flag.Name, flag.Default.Length > 0 ? flag.Default : null);
        Option option =
            flag.Kind == FlagKind.Boolean
                ? CommandOptions.Switch(name, flag.Help)
                : CommandOptions.Value(name, "VALUE", flag.Help, orElse);
        option.Hidden = hidden;
        return flag.Name == "data-dir" ? option.NonEmpty() : option;
    }
}
