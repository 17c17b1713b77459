using System.Buffers;
using System.Globalization;

namespace Store.Server;

/// <summary>Values of flags as Go writes them. Null when malformed.</summary>
static class FlagSyntax
{
    static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    public static bool? Boolean(string text) =>
        text switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            _ => null,
        };

    public static long? Number(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    /// <summary>Bytes, also as people and Kubernetes write them: "1073741824", "512MiB", "1.5Gi".</summary>
    public static long? Size(string text)
    {
        var letters = text.AsSpan().IndexOfAnyExcept(NumberCharacters);
        var (digits, unit) = letters < 0 ? (text, "") : (text[..letters], text[letters..].Trim());
        var shift = unit switch
        {
            "" or "B" => 0,
            "Ki" or "KiB" => 10,
            "Mi" or "MiB" => 20,
            "Gi" or "GiB" => 30,
            "Ti" or "TiB" => 40,
            _ => -1,
        };
        return
            shift >= 0
            && double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            && number * (1L << shift) < long.MaxValue
            ? (long)(number * (1L << shift))
            : null;
    }

    /// <summary>In the largest unit that keeps it whole, but not in more than GiB.</summary>
    public static string Size(long bytes) =>
        (bytes & ((1L << 30) - 1)) == 0 ? $"{bytes >> 30}GiB"
        : (bytes & ((1L << 20) - 1)) == 0 ? $"{bytes >> 20}MiB"
        : $"{bytes}B";

    /// <summary>Go's durations: "0", "1h30m", "1.5s", "-5ms".</summary>
    public static TimeSpan? Duration(string text)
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

    /// <summary>As Go writes it: 1h0m0s, 1.5s, 100ms, 20µs.</summary>
    public static string Duration(TimeSpan time)
    {
        if (time < TimeSpan.Zero)
            return "-" + Duration(time.Negate());
        var (hours, minutes, seconds) = ((long)time.TotalHours, time.Minutes, time.TotalSeconds % 60);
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
