using System.Buffers;
using System.Globalization;

namespace Store.Config;

/// <summary>Parses flag values in Go syntax. The parsers return <c>null</c> for a malformed value.</summary>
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

    /// <summary>
    /// Parses a size in bytes with an optional binary unit, such as "1073741824", "512MiB" or "1.5Gi".
    /// </summary>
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

    /// <summary>Formats a size in the largest unit, up to GiB, that yields an integer.</summary>
    public static string Size(long bytes) =>
        (bytes & ((1L << 30) - 1)) == 0 ? $"{bytes >> 30}GiB"
        : (bytes & ((1L << 20) - 1)) == 0 ? $"{bytes >> 20}MiB"
        : $"{bytes}B";
}
