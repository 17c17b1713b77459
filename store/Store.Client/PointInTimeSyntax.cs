using System.Globalization;
using Store.Protocol;
using Store.Protocol.History;
using static System.Globalization.CultureInfo;

namespace Store.Client;

/// <summary>Parses points in time for the command line, in the local time zone.</summary>
public static class PointInTimeSyntax
{
    const string DateFormat = "yyyy-MM-dd";

    static readonly string[] TimeOfDayFormats = ["H:mm", "H:mm:ss"];

    /// <summary>
    /// The accepted time formats. They are matched exactly, because a lenient parser would read 10.30 as October 30.
    /// </summary>
    static readonly string[] TimeFormats =
    [
        DateFormat,
        "yyyy-MM-dd'T'HH:mmK",
        "yyyy-MM-dd'T'HH:mm:ssK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mmK",
        "yyyy-MM-dd HH:mm:ssK",
    ];

    /// <summary>
    /// Parses a revision (48212), an age (10m, 2d), a local or UTC time (2026-11-27T20:34:00, optionally with Z) or the
    /// most recent occurrence of a time of day (20:34). Returns <c>null</c> for any other text.
    /// </summary>
    /// <param name="isYesterday">Whether the text is a time of day that has not yet occurred today.</param>
    public static PointInTime? Parse(string text, out bool isYesterday)
    {
        isYesterday = false;
        if (long.TryParse(text, NumberStyles.None, InvariantCulture, out var revision))
            return new() { Revision = revision };
        if (ParseAge(text) is { } age)
            return new() { AgeMs = (long)age.TotalMilliseconds };
        if (ParseTimeOfDay(text) is { } timeOfDay)
        {
            var today = DateTime.Today + timeOfDay.ToTimeSpan();
            isYesterday = today > DateTime.Now;
            return At(new(isYesterday ? today.AddDays(-1) : today));
        }
        return DateTimeOffset.TryParseExact(
            text,
            TimeFormats,
            InvariantCulture,
            DateTimeStyles.AssumeLocal,
            out var time
        )
            ? At(time)
            : null;
    }

    public static bool IsValid(string text) => Parse(text, out _) is not null;

    /// <summary>
    /// Rejects an unquoted date and time. The shell splits them into two arguments, and the time would be mistaken for
    /// a key.
    /// </summary>
    public static void RejectSplitTime(IReadOnlyList<string> words)
    {
        foreach (var (date, next) in words.Zip(words.Skip(1)))
            if (
                DateOnly.TryParseExact(date, DateFormat, InvariantCulture, DateTimeStyles.None, out _)
                && ParseTimeOfDay(next) is { } time
            )
                throw new ConfigurationException(
                    $"specify the date and time as one argument: {date}T{time.ToString("HH:mm:ss", InvariantCulture)}"
                );
    }

    static PointInTime At(DateTimeOffset time) => new() { TimeMs = time.ToUnixTimeMilliseconds() };

    static TimeOnly? ParseTimeOfDay(string text) =>
        TimeOnly.TryParseExact(text, TimeOfDayFormats, InvariantCulture, DateTimeStyles.None, out var time)
            ? time
            : null;

    static TimeSpan? ParseAge(string text) =>
        text.EndsWith('d')
        && int.TryParse(text[..^1], NumberStyles.None, InvariantCulture, out var days)
        && days <= TimeSpan.MaxValue.Days
            ? TimeSpan.FromDays(days)
        : GoDuration.Parse(text) is { } age && age >= TimeSpan.Zero ? age
        : null;
}
