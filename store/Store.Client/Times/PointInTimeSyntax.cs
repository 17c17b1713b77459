using System.Globalization;
using System.Text.RegularExpressions;
using Store.Protocol;
using Store.Protocol.History;
using static System.Globalization.CultureInfo;

namespace Store.Client.Times;

/// <summary>
/// Parses the points in time that users type or paste, for the commands, the kubectl plugin and the console.
/// </summary>
public static partial class PointInTimeSyntax
{
    /// <summary>The longest accepted form, JavaScript's, has fewer than 100 characters.</summary>
    const int MaxLength = 200;

    const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant;

    /// <summary>Parses a revision (48212), an age (10m, 2d3h) or one of the forms of <see cref="TimeText"/>.</summary>
    /// <param name="isEarlierDate">Whether the text omits its day or year, and means the previous one.</param>
    /// <exception cref="FormatException">The text is invalid or ambiguous. The message names the cause.</exception>
    public static PointInTime Parse(string text, DateTimeOffset now, LocalZone zone, out bool isEarlierDate)
    {
        isEarlierDate = false;
        var clean = Clean(text);
        var quoted = $"'{UntrustedText.Line(text.Length > MaxLength ? text[..MaxLength] + "..." : text)}'";
        try
        {
            if (ParseRevision(clean) is { } revision)
                return new() { Revision = revision };
            if (ParseAge(clean) is { } age)
                return new() { AgeMs = (long)age.TotalMilliseconds };
            if (TimeText.Parse(clean) is { } time)
                return new() { TimeMs = time.Resolve(now, zone, out isEarlierDate).ToUnixTimeMilliseconds() };
        }
        catch (FormatException exception)
        {
            throw new FormatException($"cannot use {quoted}: {UntrustedText.Line(exception.Message)}", exception);
        }
        throw new FormatException(
            $"expected a revision (48212), an age (10m, 2h, 3d) or a time (2026-11-27T20:34:00Z), not {quoted}"
        );
    }

    /// <summary>Returns whether the text has the form of a point in time. Its values may still be invalid.</summary>
    public static bool Matches(string text) =>
        Clean(text) is var clean && (IsNumber(clean) || ParseAge(clean) is not null || TimeText.Matches(clean));

    /// <summary>Removes what copying adds: quotes, punctuation, invisible characters and odd spaces.</summary>
    static string Clean(string text)
    {
        if (text.Length > MaxLength)
            return "";
        text = Spaces.Replace(Dashes.Replace(Invisible.Replace(text, ""), "-"), " ");
        text = text.TrimStart(" \"'`‘’“”„«»".ToCharArray()).TrimEnd(" \"'`‘’“”«»,;.".ToCharArray());
        return text is ['(', .., ')'] or ['[', .., ']'] ? text[1..^1] : text;
    }

    static bool IsNumber(string text) => text.Length > 0 && text.All(char.IsAsciiDigit);

    /// <summary>A number is never a date or a Unix time, because restores raise revisions that high.</summary>
    static long? ParseRevision(string text)
    {
        if (text is ['0', ..] && text.Length is 4 or 6 && IsNumber(text))
            throw new FormatException("it can be a revision or a time of day; omit the leading zeros, or add colons");
        return long.TryParse(text, NumberStyles.None, InvariantCulture, out var revision) ? revision : null;
    }

    static TimeSpan? ParseAge(string text)
    {
        if (Age.Match(SpelledUnit.Replace(text, "${unit}")) is not { Success: true, Length: > 0, Groups: var parts })
            return null;
        var days = parts["days"].Success ? int.Parse(parts["days"].Value, InvariantCulture) : 0;
        return TimeSpan.FromDays(days)
            + (parts["rest"].Success ? GoDuration.Parse(parts["rest"].Value) : TimeSpan.Zero);
    }

    [GeneratedRegex(@"\A(?=[0-9.])((?<days>[0-9]{1,6})d)?(?<rest>[0-9.]+[a-zµμ]\S*?)?( ?ago)?\z", Options, 10_000)]
    static partial Regex Age { get; }

    [GeneratedRegex(
        @"(?<=[0-9]) ?((?<unit>d)(ays?)?|(?<unit>h)(ours?)?|(?<unit>m)(in(ute)?s?)?|(?<unit>s)(ec(ond)?s?)?)( |\z)",
        Options,
        10_000
    )]
    static partial Regex SpelledUnit { get; }

    [GeneratedRegex(@"\s+", Options, 10_000)]
    static partial Regex Spaces { get; }

    [GeneratedRegex(@"[\u2010-\u2013\u2212]", Options, 10_000)]
    static partial Regex Dashes { get; }

    [GeneratedRegex(@"\p{Cf}", Options, 10_000)]
    static partial Regex Invisible { get; }
}
