using System.Globalization;

namespace Operator.Core.Tenants;

static class ByteSize
{
    static readonly string[] Units = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

    /// <summary>Formats a size as a Kubernetes quantity with at most one decimal, such as 500Mi or 1.5Gi.</summary>
    public static string Format(long bytes)
    {
        var unit = bytes <= 0 ? 0 : (int)long.Log2(bytes) / 10;
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#}{Units[unit]}");
    }
}
