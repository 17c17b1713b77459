using System.Collections.Frozen;
using System.Text.RegularExpressions;
using static System.Globalization.CultureInfo;

namespace Store.Client.Times;

/// <summary>Parses the zone that follows a time: an offset such as +01:00, or an abbreviation such as CET.</summary>
static partial class ZoneText
{
    const string Advice = "write the offset instead, such as +01:00, or Z for UTC";

    /// <summary>The offsets in hours of the abbreviations that have one meaning in the time zone database.</summary>
    static readonly FrozenDictionary<string, double> Offsets = new (double Hours, string Names)[]
    {
        (-10, "HST"),
        (-9, "AKST"),
        (-8, "AKDT"),
        (-7, "MST PDT"),
        (-6, "MDT"),
        (-5, "EST"),
        (-4, "EDT"),
        (0, "Z UTC GMT WET"),
        (1, "CET WEST"),
        (2, "CEST EET SAST"),
        (3, "EEST MSK"),
        (8, "AWST HKT"),
        (9, "JST KST"),
        (9.5, "ACST"),
        (10, "AEST"),
        (10.5, "ACDT"),
        (11, "AEDT"),
        (12, "NZST"),
        (13, "NZDT"),
    }
        .SelectMany(row => row.Names.Split(' '), (row, name) => KeyValuePair.Create(name, row.Hours))
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>Common abbreviations with several meanings. CST is used in Chicago, Havana and Shanghai.</summary>
    static readonly string[] Shared = ["AST", "BST", "CDT", "CST", "IST", "PST"];

    public static bool Matches(string text) =>
        Numeric.IsMatch(text) || Offsets.ContainsKey(text) || Shared.Contains(text);

    /// <summary>Returns a zone with the fixed offset that the text names.</summary>
    /// <param name="near">An instant within a day of the time.</param>
    /// <exception cref="FormatException">The text does not name exactly one offset.</exception>
    public static LocalZone Parse(string text, LocalZone local, DateTimeOffset near) =>
        LocalZone.Fixed(
            Numeric.Match(text) is { Success: true } match ? OffsetOf(match.Groups) : OffsetOf(text, local, near)
        );

    static TimeSpan OffsetOf(GroupCollection parts)
    {
        var hours = int.Parse(parts["hours"].Value, InvariantCulture);
        var minutes = parts["minutes"].Success ? int.Parse(parts["minutes"].Value, InvariantCulture) : 0;
        var offset = new TimeSpan(hours, minutes, seconds: 0) * (parts["sign"].Value == "-" ? -1 : 1);
        if (minutes > 59 || offset.TotalHours is < -12 or > 14)
            throw new FormatException("the offset must be from -12:00 to +14:00");
        return Offsets.TryGetValue(parts["name"].Value, out var named) && named != offset.TotalHours
            ? throw new FormatException($"the offset contradicts {parts["name"].Value}")
            : offset;
    }

    static TimeSpan OffsetOf(string name, LocalZone local, DateTimeOffset near)
    {
        if (name.ToUpperInvariant() is "Z" or "UTC" or "GMT")
            return TimeSpan.Zero;
        // The local zone's own abbreviation is what `date` prints on this host, even if other zones use it too.
        if ((LocalOffset(days: -1) ?? LocalOffset(days: 1)) is { } own)
            return own;
        if (!Offsets.TryGetValue(name, out var hours))
            throw new FormatException($"'{name}' does not identify one time zone; {Advice}");
        // Users in New York often write EST all year, although their offset in summer is that of EDT.
        return (LocalOffset(days: -182) ?? LocalOffset(days: 182)) is null
            ? TimeSpan.FromHours(hours)
            : throw new FormatException($"the local time zone does not use {name} on that date; {Advice}");

        TimeSpan? LocalOffset(int days) =>
            local.At(near.AddDays(days)) is { } found && name.Equals(found.Name, StringComparison.OrdinalIgnoreCase)
                ? found.Offset
                : null;
    }

    /// <summary>
    /// An offset can be followed by the zone's name in the style of Go, JavaScript or RFC 9557, and by Go's monotonic
    /// clock reading.
    /// </summary>
    [GeneratedRegex(
        @"\A((UTC|GMT) ?)?(?<sign>[+-])(?<hours>[0-9]{1,2})(:?(?<minutes>[0-9]{2}))?"
            + @"( (?<name>[A-Z]{3,5}|[+-][0-9]{2,4})| \([^()]+\)|\[[^\[\]]+\])?( m=[+-][0-9.]+)?\z",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 10_000
    )]
    static partial Regex Numeric { get; }
}
