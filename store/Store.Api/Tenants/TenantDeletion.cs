using Store.State;

namespace Store.Api.Tenants;

/// <summary>The job that deletes a fenced tenant's keys and leases, and then the tenant itself.</summary>
public static class TenantDeletion
{
    /// <summary>The number of keys or leases per batch. Applying a batch takes about a millisecond.</summary>
    const uint BatchSize = 200;

    public static async Task RunAsync(TenantJob job)
    {
        if (await PurgeAsync(job) == StoreError.None)
            await job.EndAsync();
    }

    /// <summary>Deletes all keys and leases of the tenant, and stops at the first error.</summary>
    public static async Task<StoreError> PurgeAsync(TenantJob job)
    {
        var error = StoreError.None;
        while (error == StoreError.None && job.Usage is not { Keys: 0, Leases: 0 })
            error = await job.WriteAsync(new() { Purge = BatchSize });
        return error;
    }
}
