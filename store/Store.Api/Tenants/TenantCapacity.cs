using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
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
            : CheckCluster(bytes - view.UsageOf(tenant.Id).Bytes, import.LargestBytes);
    }

    static Status Exhausted(string message) => new(StatusCode.ResourceExhausted, message);
}
