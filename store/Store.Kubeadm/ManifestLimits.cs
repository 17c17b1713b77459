using System.Globalization;
using Store.Node.Memory;
using Store.State.Membership;
using Store.Telemetry.Logging;

namespace Store.Kubeadm;

/// <summary>The memory budget and the quota that a member gets from its static pod on this node.</summary>
/// <param name="QuotaBytes">The quota, or 0 for none.</param>
sealed record ManifestLimits(MemoryBudget Memory, long QuotaBytes)
{
    public MemberLimits Limits => Memory.LimitsWith(QuotaBytes);

    public static ManifestLimits Of(EtcdManifest manifest)
    {
        var (_, container) = manifest.Edit();
        var variable = container
            .Items("env")
            .FirstOrDefault(each => each.Text("name") is "ETCD_MEMORY_BUDGET" or "STORE_MEMORY_BUDGET")
            .Text("value");
        var bytes = ByteSize.Parse(manifest.Flag("memory-budget") ?? variable ?? "0") is > 0 and var specified
            ? specified
            : ParseQuantity(container.Text("resources", "limits", "memory"));
        return new ManifestLimits(
            bytes is { } limit ? new MemoryBudget(Math.Max(limit, MemoryBudget.MinBytes)) : MemoryBudget.Machine,
            manifest.EtcdQuota == long.MaxValue ? 0 : manifest.EtcdQuota
        );
    }

    /// <summary>Parses a Kubernetes quantity, which may also have a decimal suffix or an exponent.</summary>
    static long? ParseQuantity(string? text)
    {
        if (text is not [_, ..])
            return null;
        var power = "kMGT".IndexOf(text[^1], StringComparison.Ordinal) + 1;
        return double.TryParse(power > 0 ? text[..^1] : text, CultureInfo.InvariantCulture, out var number)
            ? (long)(number * Math.Pow(1000, power))
            : ByteSize.Parse(text);
    }
}
