using System.Globalization;
using Store.Protocol;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>Moments as people write and read them: by the clock on their wall.</summary>
static class PointInTimeSyntax
{
    static readonly string[] TimesOfDay = ["H:mm", "H:mm:ss"];

    /// <summary>No others: 10.30 is half past ten to some, and the 30th of October to a parser that guesses.</summary>
    static readonly string[] Times =
    [
        "yyyy-MM-dd",
        "yyyy-MM-dd'T'HH:mmK",
        "yyyy-MM-dd'T'HH:mm:ssK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
        "yyyy-MM-dd HH:mmK",
        "yyyy-MM-dd HH:mm:ssK",
    ];

    /// <summary>48212, 10m, 2d, 2026-11-27T20:34:00, the same in UTC with a Z, or the last 20:34 that there
    /// was.</summary>
    /// <param name="isOfYesterday">That time of day is still to come today.</param>
    public static PointInTime Parse(string flag, string text, DateTimeOffset now, out bool isOfYesterday)
    {
        isOfYesterday = false;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
            return new() { Revision = revision };
        if (Age(text) is { } age)
            return new() { AgeMs = (long)age.TotalMilliseconds };
        if (TimeOnly.TryParseExact(text, TimesOfDay, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time))
        {
            var last = DateOnly.FromDateTime(now.LocalDateTime).ToDateTime(time, DateTimeKind.Local);
            isOfYesterday = last > now.LocalDateTime;
            return At(new(isOfYesterday ? last.AddDays(-1) : last));
        }
        return DateTimeOffset.TryParseExact(
            text,
            Times,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeLocal,
            out var moment
        )
            ? At(moment)
            : throw new ConfigurationException(
                $"{flag} must be a revision (48212), an age (10m, 2h, 3d) or a time (2026-11-27T20:34:00Z),"
                    + $" not '{text}'"
            );
    }

    /// <summary>Whether a text is one at all.</summary>
    public static bool Is(string text)
    {
        try
        {
            _ = Parse("", text, DateTimeOffset.Now, out _);
            return true;
        }
        catch (ConfigurationException)
        {
            return false;
        }
    }

    /// <summary>A shell makes two words of a day and a time. The second one would be taken for a key.</summary>
    /// <exception cref="ConfigurationException">It has done so.</exception>
    public static void RequireOneWord(IReadOnlyList<string> words)
    {
        for (var i = 1; i < words.Count; i++)
        {
            var day = words[i - 1][(words[i - 1].IndexOf('=', StringComparison.Ordinal) + 1)..];
            if (
                DateOnly.TryParseExact(day, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _)
                && TimeOnly.TryParseExact(
                    words[i],
                    TimesOfDay,
                    CultureInfo.InvariantCulture,
                    DateTimeStyles.None,
                    out var time
                )
            )
                throw new ConfigurationException(
                    $"write day and time as one word: {day}T{time.ToString("HH:mm:ss", CultureInfo.InvariantCulture)}"
                );
        }
    }

    /// <summary>The day only where it is another.</summary>
    public static string Time(long timeMs, DateTimeOffset now)
    {
        if (timeMs == 0)
            return "?";
        var time = DateTimeOffset.FromUnixTimeMilliseconds(timeMs).LocalDateTime;
        return time.ToString(
            time.Date == now.LocalDateTime.Date ? "HH:mm:ss" : "yyyy-MM-dd'T'HH:mm:ss",
            CultureInfo.InvariantCulture
        );
    }

    static PointInTime At(DateTimeOffset time) => new() { TimeMs = time.ToUnixTimeMilliseconds() };

    static TimeSpan? Age(string text) =>
        text.EndsWith('d')
        && int.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var days)
        && days <= TimeSpan.MaxValue.Days
            ? TimeSpan.FromDays(days)
        : GoDuration.Parse(text) is { } age && age >= TimeSpan.Zero ? age
        : null;
}
