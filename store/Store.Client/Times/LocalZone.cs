using static System.Globalization.CultureInfo;

namespace Store.Client.Times;

/// <summary>A time zone's offset from UTC at one instant.</summary>
/// <param name="Name">The abbreviation, such as CET, or an empty string.</param>
public readonly record struct ZoneOffset(TimeSpan Offset, string Name = "");

/// <summary>The time zone in which a user reads and writes times that have no offset.</summary>
/// <param name="offsetAt">Returns the offset at an instant, or <c>null</c> if it is unknown.</param>
/// <param name="problem">Why an offset is unknown.</param>
public sealed class LocalZone(Func<DateTimeOffset, ZoneOffset?> offsetAt, string problem = "")
{
    const string DateAndTime = "yyyy-MM-dd'T'HH:mm:ss";

    /// <summary>No zone changes its offset twice within two days, and every offset is less than one day.</summary>
    static readonly int[] SurroundingDays = [-1, 1];

    public static LocalZone Fixed(TimeSpan offset) => new(_ => new ZoneOffset(offset));

    /// <summary>
    /// Formats an instant so that <see cref="PointInTimeSyntax"/> parses it back, to the second. The date is omitted if
    /// it is today. The offset is omitted unless the time would be ambiguous.
    /// </summary>
    public string Format(DateTimeOffset instant, DateTimeOffset now)
    {
        if (At(instant) is not { Offset: var offset })
            return instant.UtcDateTime.ToString(DateAndTime + "'Z'", InvariantCulture);
        var wallClock = WallClockAt(instant);
        if (InstantsOf(wallClock).Count > 1)
            return WithOffset(wallClock, offset);
        var isToday = instant <= now && wallClock.Date == WallClockAt(now).Date;
        return wallClock.ToString(isToday ? "HH:mm:ss" : DateAndTime, InvariantCulture);
    }

    internal ZoneOffset? At(DateTimeOffset instant) => offsetAt(instant);

    /// <exception cref="FormatException">The offset is unknown.</exception>
    internal DateTime WallClockAt(DateTimeOffset instant) =>
        DateTime.SpecifyKind(instant.UtcDateTime + OffsetAt(instant), DateTimeKind.Unspecified);

    /// <summary>Returns whether the clocks have not reached a reading yet.</summary>
    internal bool IsAfter(DateTime wallClock, DateTimeOffset now) =>
        InstantsOf(wallClock) is [var first, ..] ? first > now : wallClock > WallClockAt(now);

    /// <exception cref="FormatException">The clocks skipped or repeated this reading.</exception>
    internal DateTimeOffset InstantOf(DateTime wallClock) =>
        InstantsOf(wallClock) switch
        {
            [var only] => only,
            [] => throw new FormatException(
                $"{wallClock.ToString(DateAndTime, InvariantCulture)} does not exist in the local time zone, because"
                    + " the clocks were set forward"
            ),
            var both => throw new FormatException(
                "it occurs twice in the local time zone, because the clocks were set back; specify "
                    + string.Join(" or ", both.Select(instant => WithOffset(wallClock, OffsetAt(instant))))
            ),
        };

    /// <summary>Returns the instants at which the clocks show a reading, earliest first.</summary>
    List<DateTimeOffset> InstantsOf(DateTime wallClock)
    {
        var asUtc = new DateTimeOffset(wallClock, TimeSpan.Zero);
        return
        [
            .. SurroundingDays
                .Select(days => asUtc - OffsetAt(asUtc.AddDays(days)))
                .Distinct()
                .Where(instant => WallClockAt(instant) == wallClock)
                .Order(),
        ];
    }

    TimeSpan OffsetAt(DateTimeOffset instant) =>
        At(instant)?.Offset ?? throw new FormatException($"{problem}; add an offset such as +01:00, or Z for UTC");

    static string WithOffset(DateTime wallClock, TimeSpan offset) =>
        wallClock.ToString(DateAndTime, InvariantCulture)
        + (offset < TimeSpan.Zero ? "-" : "+")
        + offset.ToString(@"hh\:mm", InvariantCulture);
}
