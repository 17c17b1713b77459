using System.Globalization;

namespace Store.Telemetry.Logging;

/// <summary>Formats byte counts as etcd's log and etcdutl do, for example "57 kB" or "2.1 GB".</summary>
public static class ByteSize
{
    static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    public static string Format(long bytes)
    {
        if (bytes < 10)
            return $"{bytes} B";
        var unit = (int)Math.Floor(Math.Log(bytes, 1000));
        var value = Math.Floor(bytes / Math.Pow(1000, unit) * 10 + 0.5) / 10;
        return value.ToString(value < 10 ? "0.0" : "0", CultureInfo.InvariantCulture) + " " + Units[unit];
    }
}
