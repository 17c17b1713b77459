using System.Buffers;
using System.Globalization;

namespace Store.Telemetry.Logging;

/// <summary>Formats and parses byte counts.</summary>
public static class ByteSize
{
    static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    static readonly string[] BinaryUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    /// <summary>Formats a size as etcd's log and etcdutl do, for example "57 kB" or "2.1 GB".</summary>
    public static string Format(long bytes)
    {
        if (bytes < 10)
            return $"{bytes} B";
        var unit = (int)Math.Floor(Math.Log(bytes, 1000));
        var value = Math.Floor(bytes / Math.Pow(1000, unit) * 10 + 0.5) / 10;
        return value.ToString(value < 10 ? "0.0" : "0", CultureInfo.InvariantCulture) + " " + Units[unit];
    }

    /// <summary>Formats a size in the syntax of <see cref="Parse"/>, for example "500MiB" or "1.5GiB".</summary>
    public static string FormatBinary(long bytes)
    {
        var unit = (int)long.Log2(Math.Max(1, bytes)) / 10;
        return (bytes / Math.Pow(1024, unit)).ToString("0.#", CultureInfo.InvariantCulture) + BinaryUnits[unit];
    }

    /// <summary>
    /// Parses a size in bytes with an optional binary unit, such as "1073741824", "512MiB" or "1.5Gi".
    /// </summary>
    public static long? Parse(string text)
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
}
