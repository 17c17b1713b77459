using System.Globalization;
using Store.Protocol;
using Store.Protocol.History;
using Store.Telemetry.Logging;
using static System.Globalization.CultureInfo;

namespace Store.History.Cli;

/// <summary>Parses and formats points in time for the command line, in the local time zone.</summary>
static class PointInTimeSyntax
{
    const string Date = "yyyy-MM-dd";

    static readonly string[] TimesOfDay = ["H:mm", "H:mm:ss"];

    /// <summary>Exact formats only: a lenient parser would read 10.30 as October 30.</summary>
    static readonly string[] Times =
    [
        Date,
        "yyyy-MM-dd'T'HH:mmK",
        "yyyy-MM-dd'T'HH:mm:ssK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mmK",
        "yyyy-MM-dd HH:mm:ssK",
    ];

    /// <summary>Parses 48212, 10m, 2d, 2026-11-27T20:34:00, the same in UTC with a Z, or the most recent 20:34. Returns
    /// null for anything else.</summary>
    /// <param name="isYesterday">The text is a time of day that has not occurred yet today.</param>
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
        return DateTimeOffset.TryParseExact(text, Times, InvariantCulture, DateTimeStyles.AssumeLocal, out var time)
            ? At(time)
            : null;
    }

    public static bool IsValid(string text) => Parse(text, out _) is not null;

    /// <summary>The shell splits an unquoted date and time, and the time would be taken for a key.</summary>
    public static void RejectSplitTime(IReadOnlyList<string> words)
    {
        foreach (var (date, next) in words.Zip(words.Skip(1)))
            if (
                DateOnly.TryParseExact(date, Date, InvariantCulture, DateTimeStyles.None, out _)
                && ParseTimeOfDay(next) is { } time
            )
                throw new ConfigurationException(
                    $"write day and time as one word: {date}T{time.ToString("HH:mm:ss", InvariantCulture)}"
                );
    }

    /// <summary>Omits today's date. Zero is an unknown time.</summary>
    public static string Format(long timeMs)
    {
        if (timeMs == 0)
            return "?";
        var time = DateTimeOffset.FromUnixTimeMilliseconds(timeMs).LocalDateTime;
        return time.ToString(time.Date == DateTime.Today ? "HH:mm:ss" : "yyyy-MM-dd'T'HH:mm:ss", InvariantCulture);
    }

    public static string Format(ResolvedRevision resolved) =>
        resolved.Source == Source.Backup
            ? $"{resolved.Revision} ({Format(resolved.TimeMs)}, from backup {resolved.Backup})"
            : $"{resolved.Revision} ({Format(resolved.TimeMs)})";

    static PointInTime At(DateTimeOffset time) => new() { TimeMs = time.ToUnixTimeMilliseconds() };

    static TimeOnly? ParseTimeOfDay(string text) =>
        TimeOnly.TryParseExact(text, TimesOfDay, InvariantCulture, DateTimeStyles.None, out var time) ? time : null;

    static TimeSpan? ParseAge(string text) =>
        text.EndsWith('d')
        && int.TryParse(text[..^1], NumberStyles.None, InvariantCulture, out var days)
        && days <= TimeSpan.MaxValue.Days
            ? TimeSpan.FromDays(days)
        : GoDuration.Parse(text) is { } age && age >= TimeSpan.Zero ? age
        : null;
}
