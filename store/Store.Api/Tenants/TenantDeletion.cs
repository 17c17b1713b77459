using Store.State;

namespace Store.Api.Tenants;

/// <summary>The job that deletes a fenced tenant's keys and leases, and then the tenant itself.</summary>
public static class TenantDeletion
{
    /// <summary>The number of keys or leases per batch. Applying a batch takes about a millisecond.</summary>
    const uint BatchSize = 200;

    public static async Task RunAsync(TenantJob job)
    {
        while (job.Usage is not { Keys: 0, Leases: 0 })
            if (await job.WriteAsync(new() { Purge = BatchSize }) != StoreError.None)
                return;
        await job.EndAsync();
    }
}
