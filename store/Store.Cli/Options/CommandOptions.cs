using System.CommandLine;
using System.CommandLine.Completions;
using System.Globalization;
using Store.Protocol;

namespace Store.Cli.Options;

/// <summary>Declares command options and parses their values with the same syntax as the member's flags.</summary>
/// <remarks>
/// Values are declared as strings so that the help shows defaults as users type them (2s rather than 00:00:02). The
/// getters return <c>null</c> for an option that has neither a value nor a default, and throw
/// <see cref="ConfigurationException"/> for an invalid value.
/// </remarks>
public static class CommandOptions
{
    /// <summary>The option that selects one of etcdutl's output formats.</summary>
    public static readonly Option<string> WriteOut = new("--write-out", "-w", "-o")
    {
        Description = "Output format. Defaults to simple.",
        Recursive = true,
        CompletionSources = { _ => Formats.Select(format => new CompletionItem(format)) },
    };

    static string[] Formats => ["simple", "table", "json", "fields"];

    public static Option<string> Value(
        string name,
        string valueName,
        string description,
        object? defaultValue = null
    ) =>
        new(name)
        {
            HelpName = valueName,
            Description = description,
            DefaultValueFactory = defaultValue switch
            {
                null => null,
                TimeSpan duration => _ => GoDuration.Format(duration),
                _ => _ => Convert.ToString(defaultValue, CultureInfo.InvariantCulture)!,
            },
        };

    public static Option<bool> Switch(string name, string description) => new(name) { Description = description };

    /// <summary>
    /// Rejects an empty value. An empty path usually comes from an unset shell variable and would silently select the
    /// default.
    /// </summary>
    public static T NonEmpty<T>(this T option)
        where T : Option
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => token.Value.Length == 0))
                result.AddError($"{option.Name} requires a value");
        });
        return option;
    }

    public static Command WithOptions(this Command command, IEnumerable<Option> options)
    {
        foreach (var option in options)
            command.Add(option);
        return command;
    }

    /// <summary>
    /// Returns whether the user specified the option. A Boolean option that is set to false counts as unspecified.
    /// </summary>
    public static bool IsSpecified(this ParseResult parsed, Option option) =>
        option is Option<bool> flag ? parsed.GetValue(flag) : parsed.GetResult(option) is { Implicit: false };

    public static string GetFormat(this ParseResult parsed) =>
        (parsed.GetValue(WriteOut) ?? "simple") is var format && Formats.Contains(format)
            ? format
            : throw Invalid(WriteOut, $"one of {string.Join(", ", Formats)}", format);

    /// <summary>Reads the output format of a command that supports only simple and json.</summary>
    public static bool IsJson(this ParseResult parsed, Option<string> option) =>
        parsed.GetValue(option) switch
        {
            null or "simple" => false,
            "json" => true,
            var format => throw Invalid(option, "simple or json", format),
        };

    public static long? GetNumber(this ParseResult parsed, Option<string> option) =>
        parsed.GetValue(option) is { } text ? ParseNumber(option, text) : null;

    public static TimeSpan? GetDuration(this ParseResult parsed, Option<string> option) =>
        parsed.GetValue(option) is { } text ? ParseDuration(option, text) : null;

    public static Uri? GetUrl(this ParseResult parsed, Option<string> option) =>
        parsed.GetValue(option) is { } text ? ParseUrl(option, text) : null;

    public static long ParseNumber(Option option, string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Invalid(option, "a non-negative integer", text);

    public static TimeSpan ParseDuration(Option option, string text) =>
        GoDuration.Parse(text) is { Ticks: >= 0 } duration
            ? duration
            : throw Invalid(option, "a duration such as 500ms, 5s or 1h30m", text);

    public static Uri ParseUrl(Option option, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url
            : throw Invalid(option, "a URL such as https://HOST:PORT", text);

    static ConfigurationException Invalid(Option option, string expected, string text) =>
        new($"{option.Name} must be {expected}, not '{text}'");
}
