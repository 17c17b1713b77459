using System.Buffers;
using System.Globalization;

namespace Store.Protocol;

/// <summary>
/// Parses and formats durations in the syntax of Go's time package, which etcd uses in flags and logs.
/// </summary>
public static class GoDuration
{
    static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    /// <summary>
    /// Parses a duration such as "0", "1h30m", "1.5s" or "-5ms". Returns <c>null</c> if the text is malformed.
    /// </summary>
    public static TimeSpan? Parse(string text)
    {
        var rest = text.AsSpan();
        var sign = rest.StartsWith("-") ? -1 : 1;
        rest = rest.TrimStart("+-");
        if (rest is "0")
            return TimeSpan.Zero;
        if (rest.IsEmpty)
            return null;

        double ticks = 0;
        while (!rest.IsEmpty)
        {
            var digits = rest.IndexOfAnyExcept(NumberCharacters);
            if (
                digits <= 0
                || !double.TryParse(
                    rest[..digits],
                    NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture,
                    out var number
                )
            )
                return null;
            rest = rest[digits..];
            var letters = rest.IndexOfAny(NumberCharacters);
            var unit = letters < 0 ? rest : rest[..letters];
            if (TicksOf(unit) is not { } ticksOfUnit)
                return null;
            ticks += number * ticksOfUnit;
            rest = rest[unit.Length..];
        }

        return ticks <= long.MaxValue / 2 ? new TimeSpan(sign * (long)ticks) : null;
    }

    /// <summary>Formats a duration as Go does, for example "1h0m0s", "1.5s", "100ms" or "20µs".</summary>
    public static string Format(TimeSpan time)
    {
        if (time < TimeSpan.Zero)
            return "-" + Format(time.Negate());
        var hours = (long)time.TotalHours;
        var minutes = time.Minutes;
        var seconds = time.TotalSeconds % 60;
        FormattableString text = time switch
        {
            { Ticks: 0 } => $"0s",
            { TotalMilliseconds: < 1 } => $"{time.TotalMicroseconds:0.#}µs",
            { TotalSeconds: < 1 } => $"{time.TotalMilliseconds:0.####}ms",
            _ when hours > 0 => $"{hours}h{minutes}m{seconds:0.#######}s",
            _ when minutes > 0 => $"{minutes}m{seconds:0.#######}s",
            _ => $"{seconds:0.#######}s",
        };
        return FormattableString.Invariant(text);
    }

    static double? TicksOf(ReadOnlySpan<char> unit) =>
        unit switch
        {
            "ns" => 0.01,
            "us" or "µs" or "μs" => TimeSpan.TicksPerMicrosecond,
            "ms" => TimeSpan.TicksPerMillisecond,
            "s" => TimeSpan.TicksPerSecond,
            "m" => TimeSpan.TicksPerMinute,
            "h" => TimeSpan.TicksPerHour,
            _ => null,
        };
}
