using Cronos;

namespace Operator.Core.Model;

/// <summary>The times of a cron expression in a time zone. Where clocks are put forward, a time in the hour that is
/// left out is at its end; where they are put back, a time in the hour that comes twice is in the first of them, unless
/// it comes round every hour or minute.</summary>
/// <param name="Expressions">Two where both days are limited: as in a CronJob, one of them has to fit.</param>
public sealed record CronTimes(IReadOnlyList<CronExpression> Expressions, TimeZoneInfo Zone)
{
    const int DayOfMonth = 2,
        DayOfWeek = 4;

    /// <summary>Null and why, when the text is none: what is wrong, and an example.</summary>
    /// <param name="field">Where it stands.</param>
    public static (CronTimes? Times, string? Wrong) Parse(
        string text,
        TimeZoneInfo zone,
        string field = "spec.schedule"
    )
    {
        try
        {
            var times = new CronTimes([.. Split(text).Select(one => CronExpression.Parse(one))], zone);
            return times.After(new DateTime(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc)) is null
                ? (null, $"{field} is \"{text}\", which names a day that no calendar has")
                : (times, null);
        }
        catch (Exception wrong) when (wrong is CronFormatException or MissingSeedException)
        {
            return (
                null,
                $"{field} is \"{text}\": {wrong.Message.TrimEnd('.')}; write minute, hour,"
                    + " day of month, month and day of week, such as 0 2 * * *"
            );
        }
    }

    /// <summary>Null when it is none that has an IANA name: what another operator's machine may call otherwise is not
    /// taken.</summary>
    public static TimeZoneInfo? ZoneOf(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) && zone.HasIanaId ? zone : null;

    /// <summary>The first one after a moment, UTC; null when there is none any more.</summary>
    public DateTime? After(DateTime moment) => Expressions.Min(one => one.GetNextOccurrence(moment, Zone));

    /// <summary>The last one that is after <paramref name="from"/> and not after <paramref name="until"/>.</summary>
    public DateTime? LastWithin(DateTime from, DateTime until) =>
        Expressions.Max(one => one.GetPreviousOccurrence(until, Zone, inclusive: true)) is { } last && last > from
            ? last
            : null;

    static IEnumerable<string> Split(string text)
    {
        var fields = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length == 5 && IsLimited(fields[DayOfMonth]) && IsLimited(fields[DayOfWeek])
            ? [With(fields, DayOfMonth), With(fields, DayOfWeek)]
            : [text];
    }

    static bool IsLimited(string field) => field is not ("*" or "?" or "*/1");

    static string With(string[] fields, int any) =>
        string.Join(' ', fields.Select((field, at) => at == any ? "*" : field));
}
