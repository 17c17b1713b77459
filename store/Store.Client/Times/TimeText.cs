using System.Text.RegularExpressions;
using static System.Globalization.CultureInfo;

namespace Store.Client.Times;

/// <summary>
/// The parts of a time in one of these forms. The zone is optional, and a missing day or year is the most recent one.
/// <code>
///   2026-11-27T20:34:00.123456789Z      RFC 3339, kubectl
///   2026-11-27 20:34:00 +0000 UTC       Go, PostgreSQL; systemd adds the weekday
///   20261127T203400Z-1f2e3d4c           backup IDs
///   Fri, 27 Nov 2026 20:34:00 +0000     kubectl describe, HTTP
///   Fri Nov 27 08:34:00 PM UTC 2026     date, git
///   Fri Nov 27 2026 20:34:00 GMT+0000   JavaScript
///   Nov 27 20:34:00                     journalctl
///   20:34                               the commands and the console
///   @1795811640                         Unix time
/// </code>
/// The parsers of .NET are not used, because they guess: 10.30 would be October 30, and a repeated hour would be read
/// as standard time.
/// </summary>
sealed partial class TimeText(GroupCollection parts)
{
    const string Weekday = "((?<weekday>Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? )?",
        Month = "(?<name>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*",
        Day = "(?<day>[0-9]{1,2})",
        Year = "(?<year>[0-9]{4})",
        Fraction = "([.,](?<fraction>[0-9]+))?",
        Clock = $"(?<hour>[0-9]{{1,2}}):(?<minute>[0-9]{{2}})(:(?<second>[0-9]{{2}}){Fraction})?( ?(?<half>[AP])M\\b)?",
        Zone = "( ?(?<zone>[A-Z+-].*?))?";

    const string NumericForm =
            $"{Weekday}{Year}[-/](?<month>[0-9]{{1,2}})[-/]{Day}((T|,? ){Clock}| ?(?=Z|UTC)|\\z){Zone}",
        CompactForm =
            $"{Year}(?<month>[0-9]{{2}})(?<day>[0-9]{{2}})T(?<hour>[0-9]{{2}})(?<minute>[0-9]{{2}})"
            + $"((?<second>[0-9]{{2}}){Fraction})?((?<zone>Z)-[0-9a-f]{{8}}|{Zone})",
        NamedForm =
            $"{Weekday}({Day} {Month}|{Month} {Day}),? "
            + $"({Year}(,? (at )?{Clock}{Zone})?|{Clock}( {Year}{Zone}|{Zone}( {Year})?))",
        UnixForm = $"@(?<unix>[0-9]{{1,10}}){Fraction}";

    const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>Returns <c>null</c> if the text has none of the forms.</summary>
    /// <exception cref="FormatException">The text has a form whose meaning depends on the country.</exception>
    public static TimeText? Parse(string text)
    {
        if (RegionalDate.IsMatch(text))
            throw new FormatException("the order of day and month differs by country; write the date as YYYY-MM-DD");
        return Forms.Match(text) is { Success: true } match ? new(match.Groups) : null;
    }

    public static bool Matches(string text) =>
        Forms.Match(text) is { Success: true } match
        && (!match.Groups["zone"].Success || ZoneText.Matches(match.Groups["zone"].Value));

    /// <inheritdoc cref="PointInTimeSyntax.Parse"/>
    public DateTimeOffset Resolve(DateTimeOffset now, LocalZone local, out bool isEarlierDate)
    {
        isEarlierDate = false;
        if (Has("unix"))
            return DateTimeOffset.FromUnixTimeSeconds(long.Parse(parts["unix"].Value, InvariantCulture)) + Subseconds();
        var timeOfDay = TimeOfDay();
        var zone = Has("zone") ? ZoneText.Parse(parts["zone"].Value, local, NearbyInstant(now, timeOfDay)) : local;
        DateTime date;
        if (Has("year"))
        {
            date = DateIn(Number("year"));
        }
        else
        {
            var today = zone.WallClockAt(now).Date;
            var (latest, previous) = Has("day") ? DatesWithoutYear(today) : (today, today.AddDays(-1));
            isEarlierDate = zone.IsAfter(latest + timeOfDay, now);
            date = isEarlierDate ? previous : latest;
        }
        if (
            Has("weekday")
            && !$"{date.DayOfWeek}".StartsWith(parts["weekday"].Value, StringComparison.OrdinalIgnoreCase)
        )
            throw new FormatException(string.Create(InvariantCulture, $"{date:yyyy-MM-dd} is a {date.DayOfWeek}"));
        return zone.InstantOf(date + timeOfDay);
    }

    /// <summary>Returns an instant within a day of the time, at which its zone abbreviation is looked up.</summary>
    DateTimeOffset NearbyInstant(DateTimeOffset now, TimeSpan timeOfDay)
    {
        if (!Has("day"))
            return now;
        var (latest, previous) = Has("year") ? (DateIn(Number("year")), default) : DatesWithoutYear(now.UtcDateTime);
        var date = Has("year") || latest <= now.UtcDateTime.AddDays(1) ? latest : previous;
        return new(date + timeOfDay, TimeSpan.Zero);
    }

    (DateTime Latest, DateTime Previous) DatesWithoutYear(DateTime today) =>
        (MonthNumber(), Number("day")) is (2, 29)
            ? throw new FormatException("February 29 requires a year")
            : (DateIn(today.Year), DateIn(today.Year - 1));

    DateTime DateIn(int year)
    {
        // The margin keeps the arithmetic with offsets within the range of DateTime.
        RequireRange("year", year, 2, 9998);
        var month = RequireRange("month", MonthNumber(), 1, 12);
        var day = RequireRange("day", Number("day"), 1, DateTime.DaysInMonth(year, month));
        return new(year, month, day, 0, 0, 0, DateTimeKind.Unspecified);
    }

    int MonthNumber() =>
        Has("name")
            ? DateTime.ParseExact($"1 {parts["name"].Value}", "d MMM", InvariantCulture).Month
            : Number("month");

    TimeSpan TimeOfDay()
    {
        var hour = Has("half")
            ? RequireRange("hour", Number("hour"), 1, 12) % 12 + (parts["half"].Value is "P" or "p" ? 12 : 0)
            : RequireRange("hour", Number("hour"), 0, 23);
        var minute = RequireRange("minute", Number("minute"), 0, 59);
        return new TimeSpan(hour, minute, RequireRange("second", Number("second"), 0, 59)) + Subseconds();
    }

    /// <summary>Truncates to milliseconds. Rounding up could select a write that followed the time.</summary>
    TimeSpan Subseconds() =>
        TimeSpan.FromMilliseconds(int.Parse(parts["fraction"].Value.PadRight(3, '0').AsSpan(0, 3), InvariantCulture));

    bool Has(string part) => parts[part].Success;

    int Number(string part) => Has(part) ? int.Parse(parts[part].Value, InvariantCulture) : 0;

    static int RequireRange(string part, int value, int min, int max) =>
        value >= min && value <= max ? value : throw new FormatException($"the {part} must be from {min} to {max}");

    [GeneratedRegex($@"\A({NumericForm}|{CompactForm}|{NamedForm}|{Clock}{Zone}|{UnixForm})\z", Options, 10_000)]
    static partial Regex Forms { get; }

    [GeneratedRegex(@"\A[0-9]{1,2}[-/.][0-9]{1,2}[-/.]([0-9]{2}|[0-9]{4})\b", Options, 10_000)]
    static partial Regex RegionalDate { get; }
}
