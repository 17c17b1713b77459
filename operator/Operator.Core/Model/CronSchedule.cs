using Cronos;

namespace Operator.Core.Model;

/// <summary>
/// Computes the occurrences of a cron expression in a time zone. When daylight saving time skips an hour, an occurrence
/// in that hour moves to the end of the skipped hour. When an hour is repeated, the schedule fires only during the
/// first instance of that hour. Expressions that fire every hour or every minute fire during both instances.
/// </summary>
/// <param name="Expressions">
/// The parsed expressions. There are two if both the day of month and the day of week are restricted. As in a CronJob,
/// the schedule fires when either expression matches.
/// </param>
public sealed record CronSchedule(IReadOnlyList<CronExpression> Expressions, TimeZoneInfo Zone)
{
    const int DayOfMonth = 2,
        DayOfWeek = 4;

    /// <summary>Parses a cron expression. If the text is invalid, returns an error message instead.</summary>
    /// <param name="field">The path of the field, for use in the error message.</param>
    public static (CronSchedule? Schedule, string? Wrong) Parse(
        string text,
        TimeZoneInfo zone,
        string field = "spec.schedule"
    )
    {
        try
        {
            var times = new CronSchedule([.. Split(text).Select(one => CronExpression.Parse(one))], zone);
            return times.After(new DateTime(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc)) is null
                ? (null, $"{field} is \"{text}\", which never matches a valid date")
                : (times, null);
        }
        catch (Exception error) when (error is CronFormatException or MissingSeedException)
        {
            return (
                null,
                $"{field} is \"{text}\": {error.Message.TrimEnd('.')}; specify the minute, hour, day of month, month"
                    + $" and day of week, for example '0 2 * * *'"
            );
        }
    }

    /// <summary>
    /// Returns the time zone for an IANA ID, or <c>null</c> for any other name. Other names are rejected because they
    /// may not be valid on the host of another operator replica.
    /// </summary>
    public static TimeZoneInfo? ZoneOf(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) && zone.HasIanaId ? zone : null;

    /// <summary>
    /// Returns the first occurrence after a UTC time, or <c>null</c> if there are no further occurrences.
    /// </summary>
    public DateTime? After(DateTime time) => Expressions.Min(one => one.GetNextOccurrence(time, Zone));

    /// <summary>
    /// Returns the last occurrence between <paramref name="from"/> (exclusive) and <paramref name="until"/>
    /// (inclusive).
    /// </summary>
    public DateTime? LastWithin(DateTime from, DateTime until) =>
        Expressions.Max(one => one.GetPreviousOccurrence(until, Zone, inclusive: true)) is { } last && last > from
            ? last
            : null;

    static IEnumerable<string> Split(string text)
    {
        var fields = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length == 5 && IsRestricted(fields[DayOfMonth]) && IsRestricted(fields[DayOfWeek])
            ? [With(fields, DayOfMonth), With(fields, DayOfWeek)]
            : [text];
    }

    static bool IsRestricted(string field) => field is not ("*" or "?" or "*/1");

    static string With(string[] fields, int any) =>
        string.Join(' ', fields.Select((field, at) => at == any ? "*" : field));
}
