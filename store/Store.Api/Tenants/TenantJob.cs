using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State;
using Store.State.Keyspaces;

namespace Store.Api.Tenants;

/// <summary>One attempt to finish a tenant's restore or deletion. See <see cref="TenantJobRunner"/>.</summary>
public sealed class TenantJob(INode node, BatchPacer pacer, Tenant tenant, CancellationToken canceled)
{
    public Tenant Tenant => tenant;

    public TenantOperation Operation => tenant.Record.Operation;

    /// <summary>Canceled when the operation ends or is replaced, or when this member is no longer the leader.</summary>
    public CancellationToken Canceled => canceled;

    /// <summary>The tenant's current usage.</summary>
    public KeyspaceUsage Usage => node.View.UsageOf(tenant.Id);

    /// <summary>Waits for this job's turn, and then applies a batch as part of the operation.</summary>
    public Task<StoreError> WriteAsync(TenantBatch batch)
    {
        batch.Tenant = tenant.Id;
        batch.Operation = Operation.Id;
        return pacer.RunAsync(() => ProposeAsync(new() { Batch = batch }), canceled);
    }

    /// <summary>Ends the operation, which lifts the fence or removes the deleted tenant.</summary>
    /// <param name="failure">Why the operation was abandoned, or empty if it succeeded.</param>
    public Task<StoreError> EndAsync(string failure = "") =>
        pacer.RunAsync(() => ProposeAsync(new() { End = Ending(failure) }), canceled);

    /// <summary>Abandons a restore. Another job then restores the revision at which the tenant was fenced.</summary>
    public Task<StoreError> RollBackAsync(string failure) => ProposeAsync(new() { RollBack = Ending(failure) });

    EndTenantOperation Ending(string failure) =>
        new()
        {
            Tenant = tenant.Id,
            Operation = Operation.Id,
            Failure = failure,
        };

    async Task<StoreError> ProposeAsync(TenantCommand command)
    {
        var reply = await node.ProposeAsync(new() { Tenant = command });
        return reply.Error != StoreError.None ? reply.Error : reply.Result!.Error;
    }
}
