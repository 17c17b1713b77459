using System.Globalization;

namespace Store.Config;

/// <summary>Parses flag values in Go syntax. The parsers return <c>null</c> for a malformed value.</summary>
public static class FlagSyntax
{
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

    /// <summary>Formats a size in the largest unit, up to GiB, that yields an integer.</summary>
    public static string Size(long bytes) =>
        (bytes & ((1L << 30) - 1)) == 0 ? $"{bytes >> 30}GiB"
        : (bytes & ((1L << 20) - 1)) == 0 ? $"{bytes >> 20}MiB"
        : $"{bytes}B";
}
