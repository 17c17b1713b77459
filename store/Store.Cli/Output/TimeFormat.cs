using Store.Protocol.History;
using static System.Globalization.CultureInfo;

namespace Store.Cli.Output;

/// <summary>Formats points in time in the local time zone, in a syntax that the commands accept as input.</summary>
static class TimeFormat
{
    /// <summary>
    /// Formats a Unix time in milliseconds, omitting the date if it is today. Zero means that the time is unknown.
    /// </summary>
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
}
