using System.CommandLine;
using System.CommandLine.Parsing;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Client.Times;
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
        try
        {
            var point = PointInTimeSyntax.Parse(text, DateTimeOffset.UtcNow, SystemZone.Current, out var isEarlierDate);
            if (isEarlierDate)
                parsed.InvocationConfiguration.Error.WriteLine(
                    $"{UntrustedText.Line(text)} is later than the current time; using"
                        + $" {TimeFormat.Format(point.TimeMs)}."
                );
            return point;
        }
        catch (FormatException exception)
        {
            throw new ConfigurationException($"{option.Name}: {exception.Message}");
        }
    }

    /// <summary>
    /// Returns the error for a point in time that the shell has split into words, or <c>null</c>. Its first word would
    /// be another time, and the second word, such as UTC, would be a key.
    /// </summary>
    public static string? FindSplitTime(ParseResult parsed)
    {
        var options = parsed.CommandResult.Command.Options.Where(option => option.HelpName == Vocabulary.When);
        foreach (var (index, token) in parsed.Tokens.Index())
        {
            if (token.Type != TokenType.Option || !options.Any(option => option.Name == token.Value))
                continue;
            var words = parsed.Tokens.Skip(index + 1).TakeWhile(next => next.Type == TokenType.Argument).ToList();
            for (var count = words.Count; count > 1; count--)
                if (string.Join(' ', words.Take(count)) is var text && PointInTimeSyntax.Matches(text))
                    return $"specify the point in time as one argument: {ShellWords.Flag(token.Value, text)}";
        }
        return null;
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
