using Store.Protocol;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>
/// Formats tenants for a terminal. User and role names can contain any character, so they are escaped.
/// </summary>
static class TenantFormat
{
    public static string Name(TenantInfo tenant) => ControlCharacters.Escape(tenant.Name);

    public static string State(TenantInfo tenant) =>
        !tenant.Suspended && !tenant.SuspendedByOwner ? $"{tenant.State}"
        : tenant.State == TenantState.Active ? "Suspended"
        : $"{tenant.State},Suspended";

    public static string Users(TenantInfo tenant) =>
        tenant.Users.Count > 0 ? ControlCharacters.Escape(string.Join(',', tenant.Users.Select(User))) : "none";

    public static string Size(long limit) => limit < 0 ? "unlimited" : ByteSize.FormatBinary(limit);

    public static string Memory(TenantInfo tenant) =>
        $"{Size(tenant.MemoryBytes)} of {Size(tenant.MemoryAllowanceBytes)}";

    public static string Data(TenantInfo tenant) => $"{Size(tenant.UsedBytes)} of {Size(tenant.DataAllowanceBytes)}";

    public static bool IsOvercommitted(TenantListResponse list) =>
        list.ClusterQuotaBytes > 0 && list.CommittedBytes > list.ClusterQuotaBytes;

    public static string Commitment(TenantListResponse list) =>
        $"The tenants' quotas add up to {Size(list.CommittedBytes)}"
        + (
            list.ClusterQuotaBytes <= 0 ? ", and the cluster has no quota."
            : IsOvercommitted(list)
                ? $", which overcommits the cluster's quota of {Size(list.ClusterQuotaBytes)} by"
                    + $" {Size(list.CommittedBytes - list.ClusterQuotaBytes)}. As the cluster fills up, tenants get"
                    + " less than their quotas."
            : $" of the cluster's {Size(list.ClusterQuotaBytes)}."
        );

    /// <summary>Returns a label and a value for each limit, and marks the limits that were not configured.</summary>
    public static string[][] LimitRows(TenantLimits effective, TenantLimits configured)
    {
        return
        [
            Row("Quota:", limits => limits.QuotaBytes, ByteSize.FormatBinary),
            Row("Max leases:", limits => limits.MaxLeases, count => $"{count}"),
            Row("Max watches:", limits => limits.MaxWatches, count => $"{count} per member"),
            Row("Max connections:", limits => limits.MaxConnections, count => $"{count} per member"),
            Row("Write rate:", limits => limits.WriteBytesPerSecond, bytes => $"{Size(bytes)}/s per member"),
        ];

        string[] Row(string label, Func<TenantLimits, long> limit, Func<long, string> format) =>
            [
                label,
                (limit(effective) < 0 ? "unlimited" : format(limit(effective)))
                    + (limit(configured) == 0 ? " (default)" : ""),
            ];
    }

    /// <summary>Quotes a name that would look like a list. A certificate's common name can contain commas.</summary>
    static string User(string name) =>
        name.AsSpan().ContainsAny(',', '"') ? $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : name;
}
