using System.Globalization;

namespace Store.Server;

/// <summary>Formats byte counts as etcd's log does: 57 kB, 2.1 GB.</summary>
static class ByteSize
{
    static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB"];

    public static string Of(long bytes)
    {
        var (size, unit) = ((double)bytes, 0);
        while (Math.Abs(size) >= 1000 && unit < Units.Length - 1)
            (size, unit) = (size / 1000, unit + 1);
        var form = unit > 0 && Math.Abs(size) < 9.95 ? "0.0" : "0";
        return size.ToString(form, CultureInfo.InvariantCulture) + " " + Units[unit];
    }
}
