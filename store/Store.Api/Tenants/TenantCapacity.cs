using Grpc.Core;
using Store.Node.Loop;
using Store.Node.Memory;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.State.Quotas;
using Store.Telemetry.Logging;

namespace Store.Api.Tenants;

/// <summary>
/// Checks that a restore or import fits before the tenant is fenced. Exceeding the cluster's quota halfway would raise
/// the NOSPACE alarm for all tenants. Each method returns the error, or <c>null</c> if the content fits.
/// </summary>
public sealed class TenantCapacity(INode node, ApiOptions options)
{
    /// <param name="growthBytes">The quota bytes that the operation adds.</param>
    /// <param name="largestBytes">The size of the largest key together with its value.</param>
    public Status? CheckCluster(long growthBytes, long largestBytes)
    {
        var view = node.View;
        var free = view.Cluster.IsFull ? 0 : Math.Max(0, options.QuotaBytes - view.LiveBytes);
        if (largestBytes > options.MaxRequestBytes)
            return Exhausted(
                $"a key and its value have {largestBytes} bytes, but --max-request-bytes is {options.MaxRequestBytes};"
                    + $" raise it on all members"
            );
        return growthBytes > free && (options.QuotaBytes > 0 || view.Cluster.IsFull)
            ? Exhausted(
                $"the tenant would grow by {ByteSize.Format(growthBytes)}, but the cluster has only"
                    + $" {ByteSize.Format(free)} left; free space, or raise --quota-backend-bytes"
            )
            : null;
    }

    public Status? Check(TenantImportStart import, Tenant tenant)
    {
        var view = node.View;
        var limits = view.Auth.Tenants.LimitsOf(tenant);
        var bytes = KeyspaceUsage.BytesOf(import, tenant.IsRoleTenant);
        if (bytes > limits.QuotaBytes)
            return Exhausted(
                $"the snapshot needs {ByteSize.Format(bytes)}, but the tenant's quota is"
                    + $" {ByteSize.Format(limits.QuotaBytes)}; raise it with 'store tenant update'"
            );
        return import.Leases > limits.MaxLeases
            ? Exhausted(
                $"the snapshot has {import.Leases} leases, but the tenant's limit is {limits.MaxLeases}; raise it with"
                    + $" 'store tenant update'"
            )
            : CheckCluster(bytes - view.UsageOf(tenant.Id).Bytes, import.LargestBytes) ?? CheckMemory(import, tenant);
    }

    /// <param name="growthBytes">The memory of the keys that the operation adds.</param>
    public Status? CheckMemoryGrowth(long growthBytes)
    {
        var view = node.View;
        var needed = view.ResidentBytes - view.HistoryBytes + growthBytes;
        var advice = MemoryBudget.AdviceFor(needed, view.MemoryLevel);
        return growthBytes > 0 && needed >= StatePressure.MaxEntriesBytes(view.Limits.StateBytes)
            ? Exhausted($"the restored keys do not fit into the cluster's memory; {advice}")
            : null;
    }

    Status? CheckMemory(TenantImportStart import, Tenant tenant)
    {
        var view = node.View;
        var own = KeyspaceUsage.ResidentBytesOf(import, tenant.IsRoleTenant);
        var allowance = view.MemoryAllowanceOf(tenant);
        if (own <= allowance)
            return null;
        var others = view.ResidentBytes - view.HistoryBytes - view.UsageOf(tenant.Id).ResidentBytes;
        var advice = MemoryBudget.AdviceFor(
            SharedCapacity.MemoryNeededFor(own, others, view.Auth.Tenants),
            view.MemoryLevel
        );
        return Exhausted(
            $"the snapshot's keys need {ByteSize.Format(own)} of memory, but the tenant's allowance is"
                + $" {ByteSize.Format(allowance)}; {advice}"
        );
    }

    static Status Exhausted(string message) => new(StatusCode.ResourceExhausted, message);
}
