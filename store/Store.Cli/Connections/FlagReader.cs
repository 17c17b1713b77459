using System.CommandLine;
using Store.Cli.Options;
using Store.Protocol;

namespace Store.Cli.Connections;

/// <summary>
/// Reads connection flags. As in etcdctl, a flag that is not specified falls back to its environment variable, such as
/// ETCDCTL_DIAL_TIMEOUT for --dial-timeout.
/// </summary>
/// <param name="environment">Returns the value of an environment variable, or <c>null</c>.</param>
public sealed class FlagReader(ParseResult parsed, Func<string, string?> environment)
{
    /// <summary>The longest timeout that the HTTP client accepts is slightly longer.</summary>
    static readonly TimeSpan MaxDuration = TimeSpan.FromDays(24);

    public static FlagReader WithVariables(ParseResult parsed) => new(parsed, Environment.GetEnvironmentVariable);

    public static FlagReader WithoutVariables(ParseResult parsed) => new(parsed, _ => null);

    /// <summary>Returns whether the flag is on the command line.</summary>
    public bool IsSpecified(Option option) => parsed.GetResult(option) is { Implicit: false };

    public string? Text(Option<string> option) => parsed.GetValue(option) ?? Variable(option);

    public bool? Boolean(Option<bool> option)
    {
        if (IsSpecified(option))
            return parsed.GetValue(option);
        return Variable(option) switch
        {
            null => null,
            "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
            "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
            var text => throw new ConfigurationException($"{VariableName(option)} must be true or false, not '{text}'"),
        };
    }

    public TimeSpan? Duration(Option<string> option)
    {
        if (Text(option) is not { } text)
            return null;
        var duration = CommandOptions.ParseDuration(option, text);
        return duration < MaxDuration ? duration : MaxDuration;
    }

    /// <summary>Reads a size limit. Returns <c>null</c> for 0, which selects the default as in etcdctl.</summary>
    public int? ByteLimit(Option<string> option) =>
        Text(option) is { } text && CommandOptions.ParseNumber(option, text) is > 0 and var bytes
            ? (int)Math.Min(bytes, int.MaxValue)
            : null;

    internal string? Variable(Option option) =>
        environment(VariableName(option)) is { Length: > 0 } value ? value : null;

    internal static string VariableName(Option option) =>
        "ETCDCTL_" + option.Name[2..].ToUpperInvariant().Replace('-', '_');
}
