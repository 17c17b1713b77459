using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.EtcdFormat;
using Store.State.Leases;
using Store.State.Quotas;
using Store.State.Requests;

namespace Store.State.Links;

/// <summary>
/// Applies replicated leases. Leases have no revisions, so a batch lists those that its changes refer to, and a
/// periodic complete list removes the revoked ones.
/// </summary>
sealed class LeaseReplicator(LeaseTable leases, UsageTable usage, AuthTable auth)
{
    List<LeaseInfo>? released;

    public static bool AreValid(ChangeBatch batch) =>
        batch.Leases.All(lease => lease is { Id: not 0, Ttl: >= 0 and <= RequestValidation.MaxLeaseTtlSeconds });

    /// <summary>Gives the leases of a keyspace their full TTL, because it serves leases again.</summary>
    /// <param name="tenant">A tenant ID, or 0 for all leases.</param>
    public void Release(uint tenant)
    {
        released = InScope(tenant);
        foreach (var lease in released)
            leases.Checkpoint(lease.Id, 0);
    }

    /// <summary>Returns the leases that the current command has released, for the leader's lease clock.</summary>
    public IReadOnlyList<LeaseInfo>? TakeReleased()
    {
        var taken = released;
        released = null;
        return taken;
    }

    public void Put(LeaseId id, long ttlSeconds, uint tenant)
    {
        var old = leases.Find(id);
        if (old is not null && old.GrantedSeconds == ttlSeconds && old.Tenant == tenant)
            return;
        if (old is not null)
            Remove(old);
        leases.Grant(id, ttlSeconds, tenant);
        usage.CountLeases(tenant, +1);
        foreach (var key in old?.AttachedKeys ?? [])
        {
            old!.Detach(key);
            leases.Attach(id, key);
        }
    }

    /// <summary>Creates a placeholder for a key's lease if the source had already revoked it.</summary>
    public void Require(long id, ReadOnlySpan<byte> key)
    {
        if (id != 0 && !leases.Contains(new(id)))
            Put(new(id), RestoreOptions.LostLeaseSeconds, auth.View.Tenants.OwnerOf(key)?.Id ?? 0);
    }

    /// <summary>Removes the leases that are not listed and have no keys.</summary>
    /// <param name="tenant">A tenant ID, or 0 for all leases.</param>
    public void Retain(uint tenant, IEnumerable<long> ids)
    {
        var listed = ids.ToHashSet(SeededHash.Comparer);
        foreach (var lease in InScope(tenant).Where(lease => lease.KeyCount == 0 && !listed.Contains(lease.Id.Value)))
            Remove(lease);
    }

    List<LeaseInfo> InScope(uint tenant) =>
        tenant == 0 ? [.. leases.All] : [.. leases.OwnedBy(tenant).Select(id => leases.Find(id)!)];

    void Remove(LeaseInfo lease)
    {
        leases.Remove(lease.Id);
        usage.CountLeases(lease.Tenant, -1);
    }
}
