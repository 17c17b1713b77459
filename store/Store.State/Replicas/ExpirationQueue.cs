using System.Runtime.InteropServices;
using Store.State.Leases;

namespace Store.State.Replicas;

/// <summary>
/// Orders leases by the tick at which they are due. The tenants with due leases take turns, so that a mass expiry in
/// one tenant does not delay the release of another tenant's lock.
/// </summary>
sealed class ExpirationQueue
{
    readonly Dictionary<uint, PriorityQueue<LeaseId, (long Tick, long Id)>> byTenant = [];

    /// <summary>The tenants that have a due lease, as of <see cref="scannedAt"/>.</summary>
    readonly Queue<uint> turns = new();
    long? scannedAt;

    public int Count { get; private set; }

    public void Enqueue(uint tenant, LeaseId id, long tick)
    {
        (CollectionsMarshal.GetValueRefOrAddDefault(byTenant, tenant, out _) ??= new()).Enqueue(id, (tick, id.Value));
        Count++;
        if (tick <= scannedAt)
            scannedAt = null;
    }

    /// <summary>Removes the earliest due lease of the next tenant, or returns <c>null</c> if none is due.</summary>
    public LeaseId? TakeDue(long now)
    {
        if (scannedAt != now)
            byTenant.Keys.Where(each => IsDue(each, now)).Except(turns).Order().ToList().ForEach(turns.Enqueue);
        scannedAt = now;
        if (!turns.TryDequeue(out var tenant))
            return null;
        var id = byTenant[tenant].Dequeue();
        Count--;
        if (IsDue(tenant, now))
            turns.Enqueue(tenant);
        else if (byTenant[tenant].Count == 0)
            byTenant.Remove(tenant);
        return id;
    }

    public void Clear()
    {
        byTenant.Clear();
        turns.Clear();
        Count = 0;
    }

    bool IsDue(uint tenant, long now) => byTenant[tenant].TryPeek(out _, out var due) && due.Tick <= now;
}
