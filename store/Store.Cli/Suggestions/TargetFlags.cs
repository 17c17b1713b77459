using System.CommandLine;
using System.Text.RegularExpressions;
using Store.Cli.Connections;
using Store.Client;

namespace Store.Cli.Suggestions;

/// <summary>A setting that a suggested command repeats.</summary>
/// <param name="IsVariable">Whether the value came from the option's environment variable.</param>
sealed record TargetFlag(Option Option, string Value, bool IsVariable = false)
{
    public string AsFlag => Option is Option<bool> ? $"{Option.Name}={Value}" : ShellWords.Flag(Option.Name, Value);

    public string AsVariable => $"{FlagReader.VariableName(Option)}={ShellWords.Quote(Value)}";
}

/// <summary>
/// Reads the settings that decide where a command connects, and as which user. They include those from variables, which
/// may have been set for one command only. They never include a password.
/// </summary>
static partial class TargetFlags
{
    public static IEnumerable<TargetFlag> OfConnection(FlagReader flags) =>
        from option in ConnectionOptions.All
        let value = ValueOf(option, flags)
        where value is not null
        select new TargetFlag(option, value, IsVariable: !flags.IsSpecified(option));

    public static IEnumerable<TargetFlag> OfKubernetes(ParseResult parsed) =>
        from option in KubeconfigOptions
            .All.Append(KubeconfigOptions.User)
            .Concat(ShadowLink.Options)
            .Cast<Option<string>>()
        let value = parsed.GetValue(option)
        where value is not null
        select new TargetFlag(option, WithoutCredentials(value));

    /// <summary>
    /// etcdctl has no --password-file. ETCDCTL_USER is not repeated, because it would replace the password in it.
    /// </summary>
    /// <param name="endpoint">The endpoint that replaces those of the flags, or <c>null</c>.</param>
    public static IEnumerable<TargetFlag> ForEtcdctl(FlagReader flags, string? endpoint)
    {
        var list = ConnectionOptions.EndpointList;
        var settings = OfConnection(flags)
            .Where(flag => flag.Option != ConnectionSettings.PasswordFile)
            .Where(flag => flag.Option != ConnectionSettings.User || !flag.IsVariable);
        var isVariable = !flags.IsSpecified(list) && flags.Text(list) is not null;
        return endpoint is null
            ? settings
            : settings.Where(flag => flag.Option != list).Prepend(new(list, WithoutCredentials(endpoint), isVariable));
    }

    static string? ValueOf(Option option, FlagReader flags)
    {
        if (option == ConnectionSettings.Password)
            return null;
        if (option == ConnectionSettings.User)
            return ConnectionSettings.UserName(flags);
        if (option == ConnectionSettings.PasswordFile && flags.IsSpecified(ConnectionSettings.Password))
            return null;
        if (option is Option<bool> flag)
            return flags.Boolean(flag) is { } isSet ? (isSet ? "true" : "false") : null;
        return flags.Text((Option<string>)option) is { } text ? WithoutCredentials(text) : null;
    }

    static string WithoutCredentials(string urls) => UserInfo.Replace(urls, "");

    [GeneratedRegex("(?<=https?://)[^/,]*@", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    static partial Regex UserInfo { get; }
}
