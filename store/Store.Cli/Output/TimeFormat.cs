using Store.Client;
using Store.Client.Times;
using Store.Protocol.History;

namespace Store.Cli.Output;

/// <summary>Formats points in time in the local time zone, in a syntax that the commands accept as input.</summary>
static class TimeFormat
{
    /// <summary>
    /// Formats a Unix time in milliseconds, omitting the date if it is today. Zero means that the time is unknown.
    /// </summary>
    public static string Format(long timeMs) =>
        timeMs == 0
            ? "?"
            : SystemZone.Current.Format(DateTimeOffset.FromUnixTimeMilliseconds(timeMs), DateTimeOffset.UtcNow);

    public static string Format(ResolvedRevision resolved) =>
        resolved.Source == Source.Backup
            ? $"{resolved.Revision} ({Format(resolved.TimeMs)}, from backup {UntrustedText.Line(resolved.Backup)})"
            : $"{resolved.Revision} ({Format(resolved.TimeMs)})";
}
