using System.CommandLine;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.Cli.Invocations;

/// <summary>Reads the input that all commands interpret in the same way.</summary>
public static class UserInput
{
    /// <summary>Parses a point-in-time option. Returns <c>null</c> if the option was not specified.</summary>
    public static PointInTime? ReadPointInTime(ParseResult parsed, Option<string> option)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        var point = PointInTimeSyntax.Parse(text, out var isYesterday)
            ?? throw new ConfigurationException(
                $"{option.Name} must be a revision (48212), an age (10m, 2h, 3d) or a time (2026-11-27T20:34:00Z),"
                    + $" not '{text}'"
            );
        if (isYesterday)
            parsed.InvocationConfiguration.Error.WriteLine(
                $"{text} is later than the current time; using {TimeFormat.Format(point.TimeMs)}."
            );
        return point;
    }

    /// <summary>Prompts for confirmation, unless --yes is set. The end of the input counts as no.</summary>
    public static bool Confirm(ParseResult parsed, string question)
    {
        if (parsed.GetValue(Vocabulary.Yes))
            return true;
        // Standard output may be JSON or redirected, so it cannot carry the prompt.
        var error = parsed.InvocationConfiguration.Error;
        error.Write($"{question} [y/N] ");
        error.Flush();
        return Console.ReadLine()?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    /// <summary>
    /// Returns the requested output format, which must be "simple" or one of the formats in
    /// <paramref name="supported"/>.
    /// </summary>
    public static string ReadFormat(ParseResult parsed, params string[] supported)
    {
        var format = parsed.GetValue(Vocabulary.Output) ?? "simple";
        return format == "simple" || supported.Contains(format)
            ? format
            : throw new ConfigurationException($"-o must be {string.Join(" or ", supported)}, not '{format}'");
    }
}
